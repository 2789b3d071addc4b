package io.hereabouts.perf.e2e;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** One round over one broker: what was published, and what became of it. Thread-safe. */
final class Round {

    private static final int DIGITS = 3;
    private static final Duration SETTLE = Duration.ofSeconds(10);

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

    /** Copies that are owed and have not come. */
    long inFlight() {
        return expected() - delivered();
    }

    /** One more was published, which so many subscribers are to get. */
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

    /** Waits until everything has been acknowledged and has come, as long as something still comes. */
    void await() throws InterruptedException {
        Quiescence.await(() -> answers() + delivered(), published() + expected(), SETTLE);
    }

    long published() {
        return published.sum();
    }

    long acknowledged() {
        return acknowledged.sum();
    }

    /** Copies that are owed. */
    long expected() {
        return expectedCopies.sum();
    }

    /** Copies that arrived, each once. */
    long delivered() {
        return delivered.sum();
    }

    long duplicates() {
        return subscriberStats.stream().mapToLong(SubscriberStats::duplicates).sum();
    }

    long outOfOrder() {
        return subscriberStats.stream().mapToLong(SubscriberStats::outOfOrder).sum();
    }

    /** Publications per second from the first to the arrival of the last copy. */
    double rate() {
        long end = subscriberStats.stream()
                .mapToLong(SubscriberStats::latestNanos)
                .max()
                .orElse(beginNanos);
        return published() * (delivered() / (double) Math.max(1, expected())) * 1e9 / Math.max(1, end - beginNanos);
    }

    /** Latencies of all copies in microseconds, from when each message was due. */
    Histogram latencies() {
        return micros.copy();
    }

    /** Milliseconds that so many of a hundred copies took at most. */
    double millis(double percentile) {
        return latencies().getValueAtPercentile(percentile) / 1e3;
    }

    private long answers() {
        return acknowledged.sum() + refused.sum();
    }
}
