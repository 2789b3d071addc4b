package io.hereabouts.cli.backup;

import static java.util.Objects.requireNonNull;

import io.hereabouts.runtime.ops.Started;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The files of the embedded Kafka as they were at one instant, taken without any help from Kafka, which keeps running.
 * They are what a kill at that instant would have left, so every guarantee for a crash holds for them, across
 * partitions and transactions.
 *
 * <p>Kafka only appends to a segment. If two readings of the sizes of all segments are equal, the segments therefore had
 * these sizes at the instant between the readings (the "double collect" of Afek et al., Atomic Snapshots of Shared
 * Memory, 1993). The segments stay open, so they remain readable if Kafka compacts or deletes them later. Not
 * thread-safe.
 */
final class KafkaCut implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** The directory of a partition. That of a deleted partition has a suffix. */
    private static final Pattern PARTITION = Pattern.compile(".+-\\d+");

    /** A segment, or a snapshot of Kafka's metadata. */
    private static final Pattern RECORDS = Pattern.compile("\\d{20}\\.log(\\.swap)?|\\d{20}-\\d{10}\\.checkpoint");

    /**
     * The small files. They are read before the cut, so that no checkpoint is ahead of its segments. Kafka rebuilds the
     * indexes and the snapshots of producers, and must not find the mark of a clean stop.
     */
    private static final Pattern STATE =
            Pattern.compile(".+-checkpoint|bootstrap\\.checkpoint|meta\\.properties|partition\\.metadata|quorum-state");

    private final Started open = new Started();
    private final List<Archive.Entry> entries = new ArrayList<>();

    private KafkaCut() {}

    /**
     * Takes a cut, in a time that depends on the number of files, and not on their size.
     *
     * @throws IOException also if the files never rest for a moment
     */
    static KafkaCut of(Path directory) throws IOException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (System.nanoTime() - deadline < 0) {
            KafkaCut cut = new KafkaCut();
            boolean isTaken = false;
            try {
                isTaken = cut.take(directory, deadline);
            } catch (NoSuchFileException _) {
                // Kafka has just deleted the file, so the next attempt does not list it.
            } finally {
                if (!isTaken) {
                    cut.close();
                }
            }
            if (isTaken) {
                return cut;
            }
        }
        throw new IOException("the files in " + directory + " were not at rest for a moment within "
                + TIMEOUT.toSeconds() + " s; try again, or stop 'up' first");
    }

    /** Returns the files, with names that are relative to Kafka's directory. Each can be read once. */
    List<Archive.Entry> entries() {
        return entries;
    }

    /** Returns false if Kafka has added, replaced or removed a file meanwhile. */
    private boolean take(Path directory, long deadline) throws IOException {
        SortedMap<Path, Object> files = list(directory);
        List<Path> paths = new ArrayList<>();
        List<FileChannel> segments = new ArrayList<>();
        for (Path file : files.keySet()) {
            if (is(RECORDS, file)) {
                paths.add(directory.relativize(file));
                segments.add(open.add(FileChannel.open(file)));
            } else {
                byte[] content = Files.readAllBytes(file);
                entries.add(new Archive.Entry(
                        directory.relativize(file), content.length, new ByteArrayInputStream(content)));
            }
        }
        Optional<long[]> sizes = sizesAtOneInstant(segments, deadline);
        if (sizes.isEmpty() || !files.equals(list(directory))) {
            return false;
        }
        for (int i = 0; i < segments.size(); i++) {
            entries.add(new Archive.Entry(paths.get(i), sizes.get()[i], Channels.newInputStream(segments.get(i))));
        }
        return true;
    }

    /**
     * Reads the sizes of the busy segments until two readings are equal, between two readings of all other segments.
     * The moment of rest that this needs thus does not grow with the number of old segments and idle partitions.
     */
    private static Optional<long[]> sizesAtOneInstant(List<FileChannel> segments, long deadline) throws IOException {
        int[] all = IntStream.range(0, segments.size()).toArray();
        BitSet busy = new BitSet();
        while (System.nanoTime() - deadline < 0) {
            long[] sizes = sizesOf(segments, all);
            int[] watched = busy.stream().toArray();
            long[] previous;
            long[] latest = sizesOf(segments, watched);
            do {
                previous = latest;
                latest = sizesOf(segments, watched);
            } while (!Arrays.equals(previous, latest) && System.nanoTime() - deadline < 0);
            long[] after = sizesOf(segments, all);
            IntStream.of(all).filter(i -> sizes[i] != after[i]).forEach(busy::set);
            if (busy.cardinality() == watched.length && Arrays.equals(previous, latest)) {
                for (int i = 0; i < watched.length; i++) {
                    sizes[watched[i]] = latest[i];
                }
                return Optional.of(sizes);
            }
        }
        return Optional.empty();
    }

    private static long[] sizesOf(List<FileChannel> segments, int[] indexes) throws IOException {
        long[] sizes = new long[indexes.length];
        for (int i = 0; i < indexes.length; i++) {
            sizes[i] = segments.get(indexes[i]).size();
        }
        return sizes;
    }

    /**
     * Lists the files to copy, with the identity of each segment, because compaction keeps its name. A segment that is
     * being swapped in has replaced others that may already be gone, so it is copied too, and Kafka finishes the swap.
     */
    private static SortedMap<Path, Object> list(Path directory) throws IOException {
        SortedMap<Path, Object> files = new TreeMap<>();
        for (Path file : filesIn(directory)) {
            if (is(PARTITION, file) && Files.isDirectory(file)) {
                files.putAll(list(file));
            } else if (is(RECORDS, file)) {
                files.put(
                        file,
                        String.valueOf(Files.readAttributes(file, BasicFileAttributes.class)
                                .fileKey()));
            } else if (is(STATE, file)) {
                files.put(file, "");
            }
        }
        return files;
    }

    private static List<Path> filesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static boolean is(Pattern name, Path file) {
        return name.matcher(requireNonNull(file.getFileName()).toString()).matches();
    }

    @Override
    public void close() {
        open.close();
    }
}
