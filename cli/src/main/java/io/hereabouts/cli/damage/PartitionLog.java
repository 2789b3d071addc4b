package io.hereabouts.cli.damage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * The segments of one partition.
 *
 * @param flushedOffset the partition's recovery point, or 0 if that is unknown. Kafka has flushed all earlier records
 *     to disk, so even a power cut cannot remove them.
 */
record PartitionLog(TopicPartition partition, Path directory, int leaderEpoch, long flushedOffset) {

    /**
     * Returns the gaps of each segment that has any. After a crash, damage at the end of a segment that
     * was not flushed does not count, because it is an interrupted write that Kafka removes.
     *
     * @param maxBytes the batches of older segments are not verified once this many bytes have been read
     */
    Map<SegmentFile, List<Gap>> findGaps(Checksums checksums, boolean wasStoppedCleanly, long maxBytes)
            throws IOException {
        Map<SegmentFile, List<Gap>> found = new LinkedHashMap<>();
        List<SegmentFile> newestFirst = segments(checksums);
        long bytesRead = 0;
        for (SegmentFile segment : newestFirst) {
            boolean hasShrunk = checksums.hasShrunk(segment.file());
            if (bytesRead >= maxBytes && !hasShrunk) {
                continue;
            }
            bytesRead += segment.size();
            SegmentFile.Scan scan = segment.scan(batch -> {});
            boolean isNewest = segment.equals(newestFirst.get(0));
            long expectedEnd = isNewest ? Math.max(flushedOffset, scan.endOffset()) : segment.offsetLimit();
            boolean mayBeTorn = !wasStoppedCleanly && scan.endOffset() >= flushedOffset;
            boolean hasLostTail =
                    (isNewest && scan.endOffset() < flushedOffset) || (scan.hasDamagedTail() && !mayBeTorn);
            List<Gap> gaps = new ArrayList<>(scan.gaps());
            if (hasShrunk || hasLostTail) {
                gaps.add(scan.tail().until(expectedEnd));
            }
            if (!gaps.isEmpty()) {
                found.put(segment, gaps);
            }
        }
        return found;
    }

    /** Returns the segments, the newest first. A partition that has no file at all has one segment that is missing. */
    private List<SegmentFile> segments(Checksums checksums) throws IOException {
        List<Path> files = new ArrayList<>(checksums.filesIn(directory));
        files.removeIf(file -> !Checksums.isSegment(file));
        if (files.isEmpty()) {
            files.add(directory.resolve("%020d.log".formatted(Math.max(0, flushedOffset - Integer.MAX_VALUE))));
        }
        List<SegmentFile> segments = new ArrayList<>();
        long limit = Long.MAX_VALUE;
        for (int i = files.size() - 1; i >= 0; i--) {
            long base = SegmentFile.offsetInName(files.get(i));
            // An index stores the offsets of a segment as 32-bit differences to the base offset.
            segments.add(
                    new SegmentFile(files.get(i), base, Math.min(limit, base + Integer.MAX_VALUE + 1), leaderEpoch));
            limit = base;
        }
        return segments;
    }
}
