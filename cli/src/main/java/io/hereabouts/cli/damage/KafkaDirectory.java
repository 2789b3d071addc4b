package io.hereabouts.cli.damage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.PrivateFiles;
import io.hereabouts.runtime.ops.ShellWords;
import io.hereabouts.runtime.truncation.Truncation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.MetadataVersion;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of inspecting the log directory of the embedded Kafka while that Kafka is stopped.
 *
 * <p>Kafka expects another broker to have a copy of its data. It therefore deletes a partition that lacks a small file,
 * and cuts a log at the first damaged batch. The embedded Kafka has no copy, so each start first inspects the files.
 * {@link #prepareForStart} rebuilds what can be rebuilt, and only {@link #repair} gives up records. The caller must
 * hold the lock of the data directory. Not thread-safe.
 */
public final class KafkaDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaDirectory.class);

    /** How much a start verifies of each partition that can hold a whole day of messages. */
    private static final long NEWEST_BYTES = 128 << 20;

    /** A line of {@code leader-epoch-checkpoint}: a leader epoch, and its first offset. */
    private static final Pattern EPOCH_ENTRY = Pattern.compile("(?m)^(\\d{1,10}) \\d+$");

    /** An empty file, from the restore of a backup until {@link #markAsCaughtUp}. */
    private static final String RESTORED = "restored";

    private static final int MAX_LISTED = 10;
    private static final int MAX_LINE_LENGTH = 300;
    private static final String BACKUP = "a backup of the whole data directory (see 'Backup' in the operations guide)";

    private final Path directory;
    private final Checksums checksums;
    private final boolean wasStoppedCleanly;
    private final List<TopicImage> topics = new ArrayList<>();

    /** The files that are missing or damaged, and that can be rebuilt. */
    private final NavigableSet<Path> damagedFiles = new TreeSet<>();

    /** The content of those of the {@link #damagedFiles} that Kafka does not rebuild by itself. */
    private final Map<Path, String> replacements = new TreeMap<>();

    private final Map<SegmentFile, List<Gap>> gaps = new LinkedHashMap<>();

    /** The gaps in Kafka's metadata log that lose nothing, because a snapshot has the same records. */
    private final Map<SegmentFile, List<Gap>> redundantGaps = new LinkedHashMap<>();

    private final List<Truncation> lostOffsets = new ArrayList<>();

    private KafkaDirectory(Path directory) {
        this.directory = directory.toAbsolutePath();
        this.checksums = Checksums.read(this.directory);
        this.wasStoppedCleanly = Checksums.wasStoppedCleanly(directory);
    }

    /**
     * Inspects the directory, which may be missing, and rebuilds or deletes the damaged files that hold no records.
     *
     * @param topics names the Kafka topics of which only the newest records are verified, because the older ones
     *     are rarely read: {@code publications} in each generation, {@code events} and {@code dead-letters}
     * @throws IOException if records are damaged or missing, or if a newer Kafka has written the directory. Nothing has
     *     been changed then, and the message lists the damage and names the remedy.
     */
    public static void prepareForStart(Path directory, TopicCatalogue topics) throws IOException {
        KafkaDirectory inspected = new KafkaDirectory(directory);
        // A backup has no indexes. To build them, Kafka reads all segments, and would cut a log at the first damage.
        boolean hasIndexes = !isRestored(directory);
        inspected.inspect(topic -> hasIndexes
                && (topic.startsWith(topics.publications())
                        || topic.equals(topics.events())
                        || topic.equals(topics.deadLetters())));
        List<String> losses = inspected.losses();
        if (!losses.isEmpty()) {
            throw new IOException("its data is damaged, and nothing has been changed. Restore " + BACKUP
                    + ", or give up these records with this command and the other settings of 'up':"
                    + "\n  hereabouts repair --set " + ShellWords.quote("data=" + inspected.directory.getParent())
                    + "\nThe records are:"
                    + losses.stream()
                            .limit(MAX_LISTED)
                            .map(loss -> "\n  - "
                                    + (loss.length() > MAX_LINE_LENGTH
                                            ? loss.substring(0, MAX_LINE_LENGTH) + "…"
                                            : loss))
                            .collect(Collectors.joining())
                    + (losses.size() > MAX_LISTED ? "\n  - and " + (losses.size() - MAX_LISTED) + " more" : ""));
        }
        inspected.repair();
    }

    /**
     * Verifies every record in the directory, and changes nothing.
     *
     * @throws IOException if Kafka's metadata is damaged, which only a backup can remedy, or is of a newer Kafka
     */
    public static KafkaDirectory inspectAll(Path directory) throws IOException {
        KafkaDirectory inspected = new KafkaDirectory(directory);
        inspected.inspect(topic -> false);
        return inspected;
    }

    /** Tests whether the directory is missing, or has neither Kafka's metadata nor its {@code meta.properties}. */
    public static boolean isUnused(Path directory) {
        return !Files.exists(directory.resolve(MetadataLog.DIRECTORY))
                && !Files.exists(directory.resolve("meta.properties"));
    }

    /** Tests whether Kafka has run in this directory, and has not stopped cleanly. */
    public static boolean hasCrashed(Path directory) {
        return Files.exists(directory.resolve(MetadataLog.DIRECTORY)) && !Checksums.wasStoppedCleanly(directory);
    }

    /** Notes that the directory comes from a backup. Does nothing if it is missing. */
    public static void markAsRestored(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            PrivateFiles.restrict(Files.writeString(directory.resolve(RESTORED), ""));
            Directories.sync(directory);
        }
    }

    /** Tests whether the directory comes from a backup, and may have expired records that are still unread. */
    public static boolean isRestored(Path directory) {
        return Files.exists(directory.resolve(RESTORED));
    }

    /** Call this after Kafka has run for so long that its consumers have read the records of the backup. */
    public static void markAsCaughtUp(Path directory) throws IOException {
        Files.deleteIfExists(directory.resolve(RESTORED));
    }

    /** Stores the checksums with which the next start detects damage. Call this after Kafka has stopped. */
    public static void recordChecksums(Path directory) throws IOException {
        if (Checksums.wasStoppedCleanly(directory)) {
            Checksums.write(directory);
        }
    }

    /** Returns a line for each place at which records are damaged or missing. */
    public List<String> losses() throws IOException {
        List<String> lines = new ArrayList<>();
        for (var segment : gaps.entrySet()) {
            for (Gap gap : segment.getValue()) {
                lines.add(segment.getKey().describe(gap));
            }
        }
        return lines;
    }

    public boolean hasTopic(String name) {
        return topics.stream().anyMatch(topic -> topic.name().equals(name));
    }

    /** Returns the offsets of the {@link #losses}. */
    public List<Truncation> lostOffsets() {
        return List.copyOf(lostOffsets);
    }

    /**
     * Removes the damaged records, and rebuilds or deletes the other damaged files. If this is interrupted, the next
     * inspection finds the remaining damage. Start Kafka afterwards, which builds the missing indexes.
     */
    public void repair() throws IOException {
        for (Path file : damagedFiles) {
            LOG.warn("Rebuilding {}, which is damaged or missing", file);
            if (!replacements.containsKey(file)) {
                deleteIndexesBeside(file);
            }
            Files.deleteIfExists(file);
        }
        for (var segment : redundantGaps.entrySet()) {
            LOG.warn(
                    "Removing damaged records from {}; a snapshot has them too",
                    segment.getKey().file());
            deleteIndexesBeside(segment.getKey().file());
            segment.getKey().rewriteWithout(segment.getValue());
        }
        for (var segment : gaps.entrySet()) {
            deleteIndexesBeside(segment.getKey().file());
            segment.getKey().rewriteWithout(segment.getValue());
            checksums.forget(segment.getKey().file());
        }
        for (var file : replacements.entrySet()) {
            Files.writeString(file.getKey(), file.getValue(), StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
        }
        Checksums.delete(directory);
    }

    /**
     * Makes Kafka rebuild all files that it derives from the segments of a partition. It does that for each segment
     * whose offset index is missing, and these indexes are deleted first, in case this process is killed.
     */
    private void deleteIndexesBeside(Path damaged) throws IOException {
        Path partition = requireNonNull(damaged.getParent());
        if (partition.equals(directory)) {
            return;
        }
        NavigableSet<Path> files = checksums.filesIn(partition);
        for (String suffix : List.of(".index", ".timeindex", ".txnindex", ".snapshot", "-checkpoint")) {
            for (Path file : files) {
                if (file.toString().endsWith(suffix)) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    private void inspect(Predicate<String> isLarge) throws IOException {
        NavigableSet<Path> files = checksums.filesIn(directory);
        damagedFiles.addAll(checksums.damagedAmong(files));
        inspectMetadata(files);
        Map<TopicPartition, Long> flushed = recoveryPoints();
        for (TopicImage topic : topics) {
            for (var entry : topic.partitions().entrySet()) {
                TopicPartition partition = new TopicPartition(topic.name(), entry.getKey());
                PartitionLog log = new PartitionLog(
                        partition,
                        directory.resolve(partition.toString()),
                        entry.getValue().leaderEpoch,
                        flushed.getOrDefault(partition, 0L));
                inspectPartition(log, topic.id(), isLarge.test(topic.name()));
            }
        }
        inspectIdentity();
    }

    private void inspectMetadata(NavigableSet<Path> files) throws IOException {
        Path metadata = directory.resolve(MetadataLog.DIRECTORY);
        NavigableSet<Path> metadataFiles = checksums.filesIn(metadata);
        boolean hasPartitions = files.stream()
                .anyMatch(file -> !file.equals(metadata) && file.toString().matches(".*-\\d+"));
        // At a start, the controller appends to this log while the file .kafka_cleanshutdown still exists. So only
        // our list of checksums, which is deleted before that, proves that no write was interrupted.
        MetadataLog log = MetadataLog.read(metadataFiles, /* mayBeTorn= */ checksums.isEmpty())
                .filter(read -> !hasPartitions
                        || read.isOfNewerKafka()
                        || !read.topics().isEmpty())
                .orElseThrow(() -> unusableMetadata("is damaged or missing"));
        if (log.isOfNewerKafka()) {
            throw new IOException(directory + " was written by a newer Kafka than the embedded Kafka "
                    + MetadataVersion.latestProduction().shortVersion()
                    + ", as in Hereabouts 1.0.0 to 3.0.0, and nothing has been changed. To keep all data, run Kafka 4.3"
                    + " or newer on this directory, and set kafka.bootstrap-servers. For the commands, see"
                    + " 'Data of a newer Kafka' in the guide to upgrading.");
        }
        topics.addAll(log.topics());
        // One partition that is ahead can be due to a wrong digit in its checkpoint.
        if (countPartitionsAheadOfMetadata() > 1) {
            throw unusableMetadata("is older than the partitions");
        }
        redundantGaps.putAll(log.redundantGaps());
        damagedFiles.addAll(log.damagedSnapshots());
        damagedFiles.addAll(checksums.damagedAmong(metadataFiles));
        if (hasPartitions) {
            requireTopicId(metadata, Uuid.METADATA_TOPIC_ID);
        }
    }

    /** Counts the partitions that have had a higher leader epoch than the metadata knows. */
    private int countPartitionsAheadOfMetadata() throws IOException {
        int count = 0;
        for (TopicImage topic : topics) {
            for (var partition : topic.partitions().entrySet()) {
                Path log = directory.resolve(topic.name() + "-" + partition.getKey());
                boolean isAhead = EPOCH_ENTRY
                        .matcher(text(log.resolve("leader-epoch-checkpoint")))
                        .results()
                        .anyMatch(entry -> Long.parseLong(entry.group(1)) > partition.getValue().leaderEpoch);
                count += isAhead ? 1 : 0;
            }
        }
        return count;
    }

    private IOException unusableMetadata(String problem) {
        return new IOException("Kafka's metadata in " + directory.resolve(MetadataLog.DIRECTORY) + " " + problem
                + ", and nothing has been changed. Kafka would delete the partitions that its metadata does not list,"
                + " so restore " + BACKUP + ".");
    }

    private void inspectPartition(PartitionLog log, Uuid topicId, boolean isLarge) throws IOException {
        List<Path> damaged = checksums.damagedAmong(checksums.filesIn(log.directory()));
        damagedFiles.addAll(damaged);
        // To rebuild an index, Kafka reads all segments, and would cut the log at the first damage.
        long maxBytes = isLarge && damaged.isEmpty() ? NEWEST_BYTES : Long.MAX_VALUE;
        Map<SegmentFile, List<Gap>> found = log.findGaps(checksums, wasStoppedCleanly, maxBytes);
        gaps.putAll(found);
        found.values().stream()
                .flatMap(List::stream)
                .map(gap -> new Truncation(
                        log.partition(),
                        log.leaderEpoch(),
                        gap.fromOffset(),
                        Math.max(gap.toOffset(), gap.fromOffset() + 1)))
                .forEach(lostOffsets::add);
        // Kafka writes the topic id only with the first record, so an empty partition may lack the id after a crash.
        boolean hasRecords = checksums.filesIn(log.directory()).stream()
                .anyMatch(file -> Checksums.isSegment(file) && file.toFile().length() > 0);
        if (hasRecords || !found.isEmpty() || Files.exists(log.directory().resolve("partition.metadata"))) {
            requireTopicId(log.directory(), topicId);
        }
    }

    private void requireTopicId(Path partition, Uuid topicId) throws IOException {
        Path file = partition.resolve("partition.metadata");
        String expected = "version: 0\ntopic_id: " + topicId;
        if (!text(file).equals(expected)) {
            replace(file, expected);
        }
    }

    /**
     * Checks {@code meta.properties} and {@code bootstrap.checkpoint}. A lost cluster id is replaced by a new one,
     * because nothing else stores it. The directory id is restored from the metadata of the partitions.
     */
    private void inspectIdentity() throws IOException {
        Optional<Uuid> directoryId = topics.stream()
                .flatMap(topic -> topic.partitions().values().stream())
                .map(partition -> partition.directories[0])
                .filter(id -> !DirectoryId.reserved(id))
                .findAny();
        if (directoryId.isEmpty()) {
            return;
        }
        Path file = directory.resolve("meta.properties");
        List<String> expected = List.of("version=1", "node.id=1", "directory.id=" + directoryId.get());
        List<String> lines = text(file).lines().toList();
        if (!lines.containsAll(expected) || lines.stream().noneMatch(line -> line.matches("cluster\\.id=[\\w-]+"))) {
            replace(file, String.join("\n", expected) + "\ncluster.id=" + Uuid.randomUuid() + "\n");
        }
        // Kafka reads this file at each start, but needs it only for the first.
        Path bootstrap = directory.resolve("bootstrap.checkpoint");
        if (Files.exists(bootstrap) && !MetadataLog.isIntactSnapshot(bootstrap)) {
            damagedFiles.add(bootstrap);
        }
    }

    private void replace(Path file, String content) {
        damagedFiles.add(file);
        replacements.put(file, content);
    }

    private Map<TopicPartition, Long> recoveryPoints() throws IOException {
        Path file = directory.resolve("recovery-point-offset-checkpoint");
        Map<TopicPartition, Long> offsets = new HashMap<>();
        if (!damagedFiles.contains(file)) {
            text(file)
                    .lines()
                    .map(line -> line.split(" ", -1))
                    .filter(entry -> entry.length == 3)
                    .forEach(entry -> offsets.put(
                            new TopicPartition(entry[0], Integer.parseInt(entry[1])), Long.parseLong(entry[2])));
        }
        return offsets;
    }

    private static String text(Path file) throws IOException {
        return Files.exists(file) ? Files.readString(file, ISO_8859_1) : "";
    }
}
