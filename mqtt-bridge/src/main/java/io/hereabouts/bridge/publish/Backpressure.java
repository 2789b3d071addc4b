package io.hereabouts.bridge.publish;

import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.EventLoopBarrier;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.Receipt;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when an edge processes a PUBLISH, so that the edge accepts only as many publications as it can store and
 * deliver. Publishers wait while the write buffer or the {@link Backlog} is full. The queues of subscribers do not
 * count, so a slow subscriber does not slow publishers down.
 *
 * <p>Waiting publishers take turns by deficit round robin (Shreedhar and Varghese, 1996), first among users, and then
 * among the connections of a user. A connection that publishes at most twice a second skips this queue.
 *
 * <p>All amounts are <em>costs</em>. The cost of a publication is its size in bytes plus 1,024. Thread-safe; no method
 * blocks.
 */
public final class Backpressure {

    private static final long FIXED_COST = 1_024;
    private static final long COST_PER_TURN = 32L << 10;

    /**
     * The interval in which a connection may publish once without waiting for a turn. A large publication uses up one
     * interval for each turn that it would need.
     */
    private static final long SKIP_INTERVAL_MILLIS = 500;

    private static final long SKIP_BURST = 10;

    /**
     * The cost that all connections of a user together may publish in one tick without waiting for a turn. This allows
     * about 8,000 small publications a second.
     */
    private static final long MAX_SKIPPED_PER_TICK = 1L << 20;

    /**
     * The cost that the edge accepts in each tick even if the backlog is full: about 500 small publications a second.
     * An edge that is too busy to deliver that many skips ticks, and so accepts fewer.
     */
    private static final long MINIMUM_PER_TICK = 64L << 10;

    private static final long MAX_MINIMUM_DEBT = 20 * MINIMUM_PER_TICK;

    private final Backlog backlog;
    private final long maxUnstored;
    private final BooleanSupplier storeDown;
    private final LongSupplier clock;

    /** The waiting publishers of each user. The first user has the next turn. */
    private final Map<String, Deque<Publisher>> waiting = new LinkedHashMap<>();

    /** The cost that each user has published since the last tick without waiting for a turn. */
    private final Map<String, Long> skipped = new HashMap<>();

    private long unstored;

    /**
     * The cost that publishers were allowed to write, but may not have written yet. It is counted as used until each
     * publisher ends its turn.
     */
    private long reserved;

    /**
     * The cost that waiting publishers may write although the backlog is full. It grows by a quarter of the cost that
     * leaves the backlog. Waiting publishers therefore make progress even while a router catches up after an outage, or
     * while many connections publish without waiting for a turn.
     */
    private long guaranteed;

    /**
     * A token bucket that is refilled with {@link #MINIMUM_PER_TICK}. It lets the edge accept some publications even
     * while other writers, such as a replay, make the routers lag.
     */
    private long minimum;

    /**
     * Creates a backpressure without a timer or gauges; {@link #start} adds both.
     *
     * @param run identifies this process among all processes that have had the edge's id
     * @param clock returns the milliseconds of a monotonic clock
     */
    public Backpressure(EdgeId edge, String run, long bufferBytes, BooleanSupplier storeDown, LongSupplier clock) {
        this.backlog = new Backlog(edge, run);
        // Only a quarter of the buffer is used, because the producer's batches may be half empty. The buffer also needs
        // space for wills, and for connections that publish without waiting for a turn.
        this.maxUnstored = bufferBytes / 4;
        this.storeDown = storeDown;
        this.clock = clock;
    }

    /**
     * Creates the backpressure of an edge, with its timer and its gauges.
     *
     * @param bufferBytes the size of the buffer in which publications wait until they are stored
     * @param storeDown whether the edge is refusing publications because it cannot store them. Publishers do not wait
     *     then, so that they receive the refusal.
     */
    public static Backpressure start(
            EdgeId edge,
            RunId run,
            EdgeLoop loop,
            EventLoopBarrier eventLoops,
            EdgeMetrics metrics,
            long bufferBytes,
            BooleanSupplier storeDown) {
        var backpressure = new Backpressure(
                edge, run.value(), bufferBytes, storeDown, () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
        loop.every(EdgeLoop.TICK, () -> {
            if (!eventLoops.hasWaitedSinceLastCall()) {
                backpressure.tick();
            }
        });
        metrics.gauge("hereabouts.edge.publishers.paused", backpressure::waitingPublishers);
        metrics.gauge("hereabouts.edge.backlog.bytes", backpressure::backlogCost);
        return backpressure;
    }

    /**
     * Creates the {@link Publisher} through which a new connection asks for permission to publish.
     *
     * @param user the connection's user; null without a security file
     */
    public Publisher open(@Nullable String user) {
        return new Publisher(Objects.requireNonNullElse(user, ""));
    }

    /** Counts a publication against the write buffer until {@code stored} completes, normally or exceptionally. */
    public void addToBuffer(int bytes, CompletableFuture<Void> stored) {
        changeUnstored(FIXED_COST + bytes);
        var _ = stored.whenComplete((done, failure) -> changeUnstored(-FIXED_COST - bytes));
    }

    private synchronized void changeUnstored(long cost) {
        unstored += cost;
        giveTurns();
    }

    /**
     * Adds a publication to the {@link Backlog}.
     *
     * @return a receipt if the publication must carry one. Call {@link #passed} when the router has returned it.
     */
    public synchronized Optional<Receipt> addToBacklog(int partition, int bytes) {
        return backlog.add(partition, FIXED_COST + bytes);
    }

    /**
     * Removes publications from the backlog, and lets waiting publishers continue. Call this method when the edge has
     * dispatched its deliveries up to the receipt that the router has returned.
     */
    public synchronized void passed(Receipt receipt) {
        long cost = backlog.remove(receipt, clock.getAsLong());
        guaranteed = waiting.isEmpty() ? 0 : Math.min(maxUnstored, guaranteed + cost / 4);
        giveTurns();
    }

    synchronized void tick() {
        backlog.tick(clock.getAsLong());
        skipped.clear();
        minimum = Math.min(0, minimum) + MINIMUM_PER_TICK;
        giveTurns();
        // Connections that have waited get the new allowance first. Otherwise the user's other connections could use it
        // up in every tick.
        for (Deque<Publisher> publishers : waiting.values()) {
            while (!publishers.isEmpty() && publishers.element().tryLeaveQueue()) {
                publishers.remove();
            }
        }
        waiting.values().removeIf(Deque::isEmpty);
    }

    /** Returns whether the write buffer is too full even for connections that need not wait for a turn. */
    private boolean isBufferFull() {
        return unstored + reserved >= maxUnstored + maxUnstored / 2;
    }

    private synchronized long backlogCost() {
        return backlog.total();
    }

    private synchronized int waitingPublishers() {
        return waiting.values().stream().mapToInt(Deque::size).sum();
    }

    private boolean hasCapacity() {
        return (unstored + reserved < maxUnstored && (reserved < backlog.available() || guaranteed > 0 || minimum > 0))
                || storeDown.getAsBoolean();
    }

    private void giveTurns() {
        while (!waiting.isEmpty() && hasCapacity()) {
            String user = waiting.keySet().iterator().next();
            Deque<Publisher> publishers = Objects.requireNonNull(waiting.remove(user));
            Publisher next = publishers.remove();
            if (!next.takeTurn()) {
                publishers.add(next);
            }
            if (!publishers.isEmpty()) {
                waiting.put(user, publishers);
            }
        }
    }

    /** The handle through which one connection asks for permission to publish, and waits for its turn. */
    public final class Publisher {
        private final String user;
        private @Nullable CompletableFuture<Void> turn;
        private long needed;

        /** The cost that this publisher has been credited with in the turns of its current wait. */
        private long collected;

        /** This publisher's part of {@link #reserved}. */
        private long reservation;

        private long unspent;
        private long skipsUsedUntil = Long.MIN_VALUE;

        /** Whether the connection's own rate was low enough when it last tried to skip the queue. */
        private boolean isInfrequent;

        private Publisher(String user) {
            this.user = user;
        }

        /** Returns the connection's user, or an empty string if it has none. */
        public String user() {
            return user;
        }

        /**
         * Returns whether a PUBLISH of this size may be processed now, and reserves capacity for it if so. Afterwards
         * the caller must call {@link #release} when it has processed all its packets, or {@link #awaitTurn} if the
         * result was false.
         */
        public boolean tryAcquire(long bytes) {
            long cost = FIXED_COST + bytes;
            synchronized (Backpressure.this) {
                if (cost > unspent) {
                    if (!hasCapacity() && !trySkipQueue(cost)) {
                        return false;
                    }
                    reserve(cost - unspent);
                }
                unspent -= cost;
                return true;
            }
        }

        private boolean trySkipQueue(long cost) {
            long now = clock.getAsLong();
            long until = Math.max(skipsUsedUntil, now) + SKIP_INTERVAL_MILLIS * (1 + cost / COST_PER_TURN);
            isInfrequent = until <= now + SKIP_BURST * SKIP_INTERVAL_MILLIS;
            if (!isInfrequent || skipped.getOrDefault(user, 0L) >= MAX_SKIPPED_PER_TICK || isBufferFull()) {
                return false;
            }
            skipsUsedUntil = until;
            skipped.merge(user, cost, Long::sum);
            return true;
        }

        private void reserve(long cost) {
            if (guaranteed > 0) {
                guaranteed -= cost;
            }
            minimum = Math.max(-MAX_MINIMUM_DEBT, minimum - cost);
            reserved += cost;
            reservation += cost;
            unspent += cost;
        }

        /** Ends a turn, and gives back the capacity that was reserved for it. */
        public void release() {
            synchronized (Backpressure.this) {
                reserved -= reservation;
                reservation = 0;
                unspent = 0;
                giveTurns();
            }
        }

        /**
         * Ends the current turn, and queues the publisher for the next turn. Does not block. Only {@link #close} may be
         * called during the wait.
         *
         * @param bytes the size of the PUBLISH that has to wait
         * @return completes when {@link #tryAcquire} will succeed for this size. That happens on any thread while a
         *     lock is held, so a dependent action must only schedule its work.
         */
        public CompletableFuture<Void> awaitTurn(long bytes) {
            var ready = new CompletableFuture<Void>();
            synchronized (Backpressure.this) {
                needed = FIXED_COST + bytes;
                collected = 0;
                turn = ready;
                waiting.computeIfAbsent(user, absent -> new ArrayDeque<>()).add(this);
                release();
            }
            return ready;
        }

        /**
         * Credits one turn to this publisher, and returns whether its wait is over. A publication that costs more than
         * one turn has to collect several turns.
         */
        private boolean takeTurn() {
            collected += COST_PER_TURN;
            if (turn != null && collected >= needed) {
                endWait(collected);
            }
            return turn == null;
        }

        /** Returns whether the wait is over without a turn, because the publisher may skip the queue now. */
        private boolean tryLeaveQueue() {
            if (turn != null && isInfrequent && trySkipQueue(needed)) {
                endWait(needed);
            }
            return turn == null;
        }

        private void endWait(long cost) {
            CompletableFuture<Void> ready = Objects.requireNonNull(turn);
            turn = null;
            reserve(cost);
            ready.complete(null);
        }

        /** Stops waiting, and releases the reserved capacity. Must be called when no more PUBLISH can follow. */
        public void close() {
            synchronized (Backpressure.this) {
                turn = null;
                release();
            }
        }
    }
}
