package io.hereabouts.perf.e2e;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * The counts and latencies of one round of a {@link Load}: the messages published, acknowledged and delivered.
 * Thread-safe.
 */
final class Round {

    private static final int DIGITS = 3;

    /** The longest pause between two arrivals. Deliveries pause for many seconds after a failover or under overload. */
    private static final Duration SETTLE = Duration.ofMinutes(1);

    private static final long POLL_MILLIS = 1;

    private final int number;
    private final List<SubscriberStats> subscriberStats;
    private final Histogram micros = new ConcurrentHistogram(DIGITS);
    private final LongAdder delivered = new LongAdder();
    private final LongAdder acknowledged = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final long beginNanos = System.nanoTime();
    private final LongAdder published = new LongAdder();
    private final LongAdder expectedCopies = new LongAdder();

    Round(int number, int subscribers, int entities) {
        this.number = number;
        this.subscriberStats = IntStream.range(0, subscribers)
                .mapToObj(s -> new SubscriberStats(entities, micros))
                .toList();
    }

    int number() {
        return number;
    }

    /** Returns the number of expected copies that have not arrived yet. */
    long inFlight() {
        return expected() - delivered();
    }

    /** Records one publication, which {@code copies} subscribers must receive. */
    void published(int copies) {
        expectedCopies.add(copies);
        published.increment();
    }

    void answered(boolean accepted) {
        (accepted ? acknowledged : refused).increment();
    }

    void received(int subscriber, PayloadHeader header, int entity, long now) {
        if (subscriberStats.get(subscriber).received(header.sequence(), entity, now, now - header.intendedNanos())) {
            delivered.increment();
        }
    }

    /**
     * Waits until every publication has been answered and every copy has arrived. Gives up after a minute without
     * progress.
     */
    void await() throws InterruptedException {
        long arrived = -1;
        long progressed = System.nanoTime();
        for (long now = answers() + delivered(); now < published() + expected(); now = answers() + delivered()) {
            if (now > arrived) {
                arrived = now;
                progressed = System.nanoTime();
            } else if (System.nanoTime() - progressed > SETTLE.toNanos()) {
                return;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    long published() {
        return published.sum();
    }

    long acknowledged() {
        return acknowledged.sum();
    }

    /** Returns the number of copies that the publications so far must cause. */
    long expected() {
        return expectedCopies.sum();
    }

    /** Returns the number of copies that have arrived, without duplicates. */
    long delivered() {
        return delivered.sum();
    }

    long duplicates() {
        return subscriberStats.stream().mapToLong(SubscriberStats::duplicates).sum();
    }

    long outOfOrder() {
        return subscriberStats.stream().mapToLong(SubscriberStats::outOfOrder).sum();
    }

    /**
     * Returns the publications per second from the start of the round until the arrival of the last copy. If copies are
     * missing, the rate is reduced in proportion.
     */
    double rate() {
        long end = subscriberStats.stream()
                .mapToLong(SubscriberStats::latestNanos)
                .max()
                .orElse(beginNanos);
        return published() * (delivered() / (double) Math.max(1, expected())) * 1e9 / Math.max(1, end - beginNanos);
    }

    /** Returns the latencies of all copies in microseconds, counted from the time at which each message was due. */
    Histogram latencies() {
        return micros.copy();
    }

    /** Returns a percentile of the latencies, in milliseconds. For example, 50 gives the median and 100 the maximum. */
    double millis(double percentile) {
        return latencies().getValueAtPercentile(percentile) / 1e3;
    }

    private long answers() {
        return acknowledged.sum() + refused.sum();
    }
}
