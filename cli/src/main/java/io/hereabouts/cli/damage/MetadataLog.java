package io.hereabouts.cli.damage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.Record;
import org.apache.kafka.common.record.RecordBatch;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsDelta;
import org.apache.kafka.image.TopicsImage;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * The Kafka topics that the controller's log and its newest snapshot describe. A broker deletes every partition that
 * this log does not know, so Kafka must not start unless the log is complete. Not thread-safe.
 */
final class MetadataLog {

    static final String DIRECTORY = "__cluster_metadata-0";

    private final TopicsDelta topics = new TopicsDelta(TopicsImage.EMPTY);
    private final List<Path> damagedSnapshots = new ArrayList<>();
    private final Map<SegmentFile, List<Gap>> redundantGaps = new LinkedHashMap<>();
    private long nextOffset;
    private boolean isComplete = true;
    private boolean isOfNewerKafka;

    private MetadataLog() {}

    /**
     * Reads the log, and returns empty if records that no snapshot replaces are damaged or missing.
     *
     * @param files the files of {@link #DIRECTORY}
     * @param mayBeTorn whether a crash may have interrupted the last write
     */
    static Optional<MetadataLog> read(NavigableSet<Path> files, boolean mayBeTorn) throws IOException {
        MetadataLog log = new MetadataLog();
        log.readNewestSnapshot(named(files, "\\d{20}-\\d{10}\\.checkpoint"));
        List<Path> segments = files.stream().filter(Checksums::isSegment).toList();
        long snapshotOffset = log.nextOffset;
        for (int i = 0; i < segments.size(); i++) {
            SegmentFile segment = unbounded(segments.get(i), SegmentFile.offsetInName(segments.get(i)));
            SegmentFile.Scan scan = segment.scan(log::applyIfNext);
            List<Gap> gaps = new ArrayList<>(scan.gaps());
            boolean isNewest = i == segments.size() - 1;
            if (scan.hasDamagedTail() && !(isNewest && mayBeTorn)) {
                gaps.add(scan.tail().until(isNewest ? Long.MAX_VALUE : SegmentFile.offsetInName(segments.get(i + 1))));
            }
            log.isComplete &= gaps.stream().allMatch(gap -> gap.toOffset() <= snapshotOffset);
            if (!gaps.isEmpty()) {
                log.redundantGaps.put(segment, gaps);
            }
        }
        // Whenever Kafka closes a segment, it names a snapshot of its producers after the end of the log.
        boolean isLongEnough = named(files, "\\d{20}\\.snapshot").stream()
                .allMatch(file -> SegmentFile.offsetInName(file) <= log.nextOffset);
        return log.isComplete && isLongEnough ? Optional.of(log) : Optional.empty();
    }

    /**
     * Tests whether the log has a {@code metadata.version} that the embedded Kafka does not support. The records after
     * that version were not read, so {@link #topics} is incomplete.
     */
    boolean isOfNewerKafka() {
        return isOfNewerKafka;
    }

    Collection<TopicImage> topics() {
        return topics.apply().topicsById().values();
    }

    /** Returns the snapshots that are damaged, and whose records are also in the log. */
    List<Path> damagedSnapshots() {
        return damagedSnapshots;
    }

    /** Returns the damage in the part of the log that the newest snapshot replaces. */
    Map<SegmentFile, List<Gap>> redundantGaps() {
        return redundantGaps;
    }

    /** Tests whether all batches of a snapshot are intact, up to the control batch that is its footer. */
    static boolean isIntactSnapshot(Path file) throws IOException {
        List<Boolean> isControl = new ArrayList<>();
        SegmentFile.Scan scan = unbounded(file, 0).scan(batch -> isControl.add(batch.isControlBatch()));
        boolean hasFooter = isControl.size() > 1 && isControl.getLast();
        return scan.gaps().isEmpty() && !scan.hasDamagedTail() && hasFooter;
    }

    private void readNewestSnapshot(List<Path> oldestFirst) throws IOException {
        for (int i = oldestFirst.size() - 1; i >= 0; i--) {
            SegmentFile snapshot = unbounded(oldestFirst.get(i), 0);
            if (isIntactSnapshot(snapshot.file())) {
                var _ = snapshot.scan(this::apply);
                nextOffset = SegmentFile.offsetInName(snapshot.file());
                return;
            }
            damagedSnapshots.add(snapshot.file());
        }
    }

    /** The log is never compacted, so an offset that it skips, or that has an empty batch, is lost. */
    private void applyIfNext(RecordBatch batch) {
        isComplete &= batch.baseOffset() <= nextOffset;
        if (isComplete && batch.baseOffset() == nextOffset && batch.iterator().hasNext()) {
            apply(batch);
            nextOffset = batch.nextOffset();
        }
    }

    private void apply(RecordBatch batch) {
        if (batch.isControlBatch()) {
            return;
        }
        for (Record record : batch) {
            if (isOfNewerKafka) {
                return;
            }
            ByteBuffer value = record.value();
            ApiMessage message = MetadataRecordSerde.INSTANCE
                    .read(new ByteBufferAccessor(value), value.remaining())
                    .message();
            switch (message) {
                case FeatureLevelRecord feature -> isOfNewerKafka |= isNewerMetadataVersion(feature);
                case TopicRecord topic -> topics.replay(topic);
                case PartitionRecord partition -> topics.replay(partition);
                case PartitionChangeRecord change -> topics.replay(change);
                case RemoveTopicRecord removal -> topics.replay(removal);
                default -> {}
            }
        }
    }

    private static boolean isNewerMetadataVersion(FeatureLevelRecord feature) {
        return feature.name().equals(MetadataVersion.FEATURE_NAME)
                && feature.featureLevel() > MetadataVersion.latestProduction().featureLevel();
    }

    private static SegmentFile unbounded(Path file, long baseOffset) {
        return new SegmentFile(file, baseOffset, baseOffset + Integer.MAX_VALUE, Integer.MAX_VALUE);
    }

    private static List<Path> named(NavigableSet<Path> files, String pattern) {
        return files.stream()
                .filter(file -> file.getFileName().toString().matches(pattern))
                .toList();
    }
}
