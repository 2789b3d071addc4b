package io.hereabouts.tracker.time;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides how far the timers of each partition may advance, so that no timer fires before the earlier publications are
 * processed. After a heartbeat of an edge, the end offset of the partition is recorded. All publications from before
 * the heartbeat lie below that offset. When the trackers have committed that offset, the partition's clock advances to
 * the time of the heartbeat.
 *
 * <p>Only one thread may call {@link #observe}, and any thread may call {@link #processedUntil}.
 */
final class PartitionClocks {

    /**
     * A planned advance: the clock of a partition moves to {@code time} once the trackers have committed
     * {@code endOffset}.
     */
    private record Pending(long time, long endOffset) {}

    private final Map<Integer, Pending> pending = new HashMap<>();
    private final Map<Integer, Long> processed = new ConcurrentHashMap<>();

    /** Returns the time, in epoch milliseconds, up to which all publications in a partition have been processed. */
    long processedUntil(int partition) {
        return processed.getOrDefault(partition, 0L);
    }

    /**
     * Advances the clock of a partition if the trackers have committed the awaited offset, and records the next offset
     * to wait for. The offsets must have been read after the heartbeat with the time {@code latest}.
     *
     * @param position the offset that the trackers read next, according to their last commit
     */
    void observe(int partition, long position, long endOffset, long latest) {
        Pending next = pending.get(partition);
        // After a log truncation, the partition can end before the awaited offset.
        if (next != null && position >= Math.min(next.endOffset, endOffset)) {
            processed.put(partition, next.time);
            pending.remove(partition);
        }
        if (latest != processedUntil(partition)) {
            pending.putIfAbsent(partition, new Pending(latest, endOffset));
        }
    }
}
