package io.hereabouts.launcher;

import java.time.Duration;

/** The longest time in which nothing came from one partition of {@code publications}. Thread-safe. */
final class PartitionGaps {

    private final long[] last = new long[CityEdges.TOPICS.partitions()];
    private long longest;

    /** Something came from this partition, now. */
    synchronized void came(int partition) {
        long now = System.nanoTime();
        if (last[partition] != 0) {
            longest = Math.max(longest, now - last[partition]);
        }
        last[partition] = now;
    }

    /** Of all partitions; a gap that has not ended counts when it does. */
    synchronized Duration longest() {
        return Duration.ofNanos(longest);
    }
}
