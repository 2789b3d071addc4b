package io.hereabouts.perf.e2e;

import java.util.Arrays;
import java.util.BitSet;
import org.HdrHistogram.Histogram;

/**
 * Counts what one subscriber received in one round: duplicates, and messages out of order for their
 * entity. Knows a message by a bit, so that the accounting takes nothing from what is measured at 100,000 messages a
 * second. Thread-safe.
 */
final class SubscriberStats {

    private final BitSet seen = new BitSet();
    private final int[] latestOfEntity;
    private final Histogram micros;
    private long duplicates;
    private long outOfOrder;
    private long latestNanos;

    /** @param micros gets the latencies, in microseconds; more than one thread may write to it */
    SubscriberStats(int entities, Histogram micros) {
        this.micros = micros;
        this.latestOfEntity = new int[entities];
        Arrays.fill(latestOfEntity, -1);
    }

    /**
     * A message arrived.
     *
     * @param latencyNanos since it was due
     * @return whether it is the first time
     */
    synchronized boolean received(int sequence, int entity, long now, long latencyNanos) {
        if (seen.get(sequence)) {
            duplicates++;
            return false;
        }
        seen.set(sequence);
        if (sequence < latestOfEntity[entity]) {
            outOfOrder++;
        }
        latestOfEntity[entity] = Math.max(latestOfEntity[entity], sequence);
        latestNanos = now;
        micros.recordValue(Math.max(0, latencyNanos / 1_000));
        return true;
    }

    synchronized long duplicates() {
        return duplicates;
    }

    /** Messages that arrived after a later one about the same entity. */
    synchronized long outOfOrder() {
        return outOfOrder;
    }

    /** When the last new message arrived, as {@link System#nanoTime}. */
    synchronized long latestNanos() {
        return latestNanos;
    }
}
