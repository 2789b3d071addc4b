package io.hereabouts.tracker;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides how far the timers of each partition may advance. After a heartbeat, the end offset of the partition is
 * noted. All publications from before the heartbeat lie below that offset. The partition's clock advances to the
 * heartbeat when a later observation finds that offset committed.
 *
 * <p>One thread makes the observations, and any thread may call {@link #processedBy}.
 */
final class PartitionClocks {

    /** The clock of a partition advances to {@code uptime} when the trackers have committed {@code endOffset}. */
    private record Pending(Uptime uptime, long endOffset) {}

    private final Map<Integer, Pending> pending = new HashMap<>();
    private final Map<Integer, Uptime> processed = new ConcurrentHashMap<>();

    /** See {@link TimerClock#processedBy}. */
    Uptime processedBy(int partition) {
        return processed.getOrDefault(partition, Uptime.NONE);
    }

    /**
     * Takes the offsets of a partition, which were read after the last heartbeat of {@code latest}.
     *
     * @param position the offset that the trackers read next, by their last commit
     */
    void observe(int partition, long position, long endOffset, Uptime latest) {
        Pending next = pending.get(partition);
        if (next != null && position >= next.endOffset) {
            processed.put(partition, next.uptime);
            pending.remove(partition);
        }
        if (!latest.equals(processedBy(partition))) {
            pending.putIfAbsent(partition, new Pending(latest, endOffset));
        }
    }
}
