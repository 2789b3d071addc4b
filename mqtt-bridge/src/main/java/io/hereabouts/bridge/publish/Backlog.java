package io.hereabouts.bridge.publish;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.Receipt;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The cost of the publications that an edge has accepted, and that have not yet passed a router and the edge's own
 * deliveries. {@link Backpressure} defines the cost. A returned {@link Receipt} tells the edge which publications have
 * passed.
 *
 * <p>The backlog is full when it exceeds what has passed in the last half second, plus a constant. By Little's law, a
 * publication then waits about half a second, whatever the capacity is. The constant makes edges that share a router
 * converge to equal rates, as in FAST TCP (Wei et al., 2006).
 *
 * <p>A partition that returns no receipt for {@link #STALLED_TICKS} is stalled. Its router is stopped, or other
 * writers have caused its lag, so waiting for it would not help. A stalled partition counts only with what was added
 * since the last tick. Without that limit, a flood could keep the edge too busy to read the next receipt.
 *
 * <p>Times are milliseconds of a monotonic clock. Not thread-safe.
 */
final class Backlog {

    private static final long COST_PER_RECEIPT = 64L << 10;
    private static final long MIN_LIMIT = 1L << 20;
    private static final double TARGET_MILLIS = 500;
    private static final int STALLED_TICKS = 20;
    private static final int MAX_STALLED_TICKS = 600;

    private static final class Partition {
        long charged;
        long chargedAtLastTick;
        long passed;
        int silentTicks;

        /** Grows with the gaps between receipts, because a lagging router reads each partition only now and then. */
        int timeoutTicks = STALLED_TICKS;

        long counted() {
            return charged - (silentTicks < timeoutTicks ? passed : chargedAtLastTick);
        }
    }

    private final EdgeId edge;
    private final String run;
    private final Map<Integer, Partition> partitions = new HashMap<>();
    private long uncharged;
    private long counted;

    /** The cost that has passed, decayed exponentially with the time constant {@link #TARGET_MILLIS}. */
    private double recentlyPassed;

    private long decayedAt;

    Backlog(EdgeId edge, String run) {
        this.edge = edge;
        this.run = run;
    }

    /**
     * Adds a publication, and returns a receipt if the publication has to carry one. That publication is a sample: its
     * partition is charged for all publications since the previous receipt.
     */
    Optional<Receipt> add(int number, long cost) {
        uncharged += cost;
        if (uncharged < COST_PER_RECEIPT) {
            return Optional.empty();
        }
        Partition partition = partitions.computeIfAbsent(number, absent -> new Partition());
        counted -= partition.counted();
        partition.charged += uncharged;
        counted += partition.counted();
        uncharged = 0;
        return Optional.of(new Receipt(edge, run, number, partition.charged));
    }

    /** Removes the publications up to a receipt, and returns their cost. Receipts may be lost or duplicated. */
    long remove(Receipt receipt, long now) {
        Partition partition = partitions.get(receipt.partition());
        if (partition == null || !receipt.run().equals(run) || receipt.total() <= partition.passed) {
            return 0;
        }
        long cost = receipt.total() - partition.passed;
        counted -= partition.counted();
        partition.passed = receipt.total();
        partition.timeoutTicks = partition.passed == partition.charged && partition.silentTicks < STALLED_TICKS / 4
                ? STALLED_TICKS
                : Math.min(MAX_STALLED_TICKS, Math.max(partition.timeoutTicks, 4 * partition.silentTicks));
        partition.silentTicks = 0;
        counted += partition.counted();
        decay(now);
        recentlyPassed += (double) cost;
        return cost;
    }

    /**
     * Counts one more tick for each partition that awaits a receipt. The wait is measured in ticks and not in time,
     * because a busy edge skips ticks and reads its receipts late.
     */
    void tick(long now) {
        decay(now);
        counted = 0;
        for (Partition partition : partitions.values()) {
            partition.chargedAtLastTick = partition.charged;
            if (partition.charged > partition.passed && partition.silentTicks < MAX_STALLED_TICKS) {
                partition.silentTicks++;
            }
            counted += partition.counted();
        }
    }

    private void decay(long now) {
        recentlyPassed *= Math.exp(-Math.max(0, now - decayedAt) / TARGET_MILLIS);
        decayedAt = now;
    }

    /** The cost that can be added until the backlog is full; negative if the backlog exceeds its limit. */
    long available() {
        return MIN_LIMIT + (long) recentlyPassed - counted;
    }

    /** The cost that waits for a receipt, including that of stalled partitions. */
    long total() {
        return partitions.values().stream()
                .mapToLong(partition -> partition.charged - partition.passed)
                .sum();
    }
}
