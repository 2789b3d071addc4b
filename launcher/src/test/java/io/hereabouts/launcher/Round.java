package io.hereabouts.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.guarantee.Delivered;
import io.hereabouts.testkit.guarantee.DeliveryAccounting;
import io.hereabouts.testkit.guarantee.Guarantees;
import io.hereabouts.testkit.guarantee.NoDeliveryOutsideFilter;
import io.hereabouts.testkit.guarantee.NoDuplicateDelivery;
import io.hereabouts.testkit.guarantee.NoLostDelivery;
import io.hereabouts.testkit.guarantee.PendingDeliveries;
import io.hereabouts.testkit.guarantee.PerEntityOrder;
import io.hereabouts.testkit.oracle.Published;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToLongFunction;

/**
 * Publications of a {@link CityLoad} at a steady rate, numbered over all rounds, with all guarantees watching and books of
 * their own. Begins, goes on while things happen, and is finished.
 */
final class Round {

    /** What has not come so long after it was published is late: more than a commit. */
    private static final Duration LATE = Duration.ofSeconds(1);

    /** Nothing being late for so long means that whatever happened is over; more than {@link #LATE}. */
    private static final Duration CALM = Duration.ofMillis(2_500);

    private static final Duration SETTLE = Duration.ofMinutes(2);
    private static final int SAMPLES_PER_SECOND = 50;

    private final CityLoad load;
    private final Random random;
    private final int perSecond;
    private final Callable<Map<String, Long>> drops;
    private final Map<String, Long> dropsBefore;
    private final DeliveryAccounting books = new DeliveryAccounting();
    private final NoDuplicateDelivery duplicates = NoDuplicateDelivery.strict();
    private final PendingDeliveries missing = PendingDeliveries.ofQos0();
    private final DeliveryGaps gaps = new DeliveryGaps();
    private final Guarantees guarantees;
    private final AtomicInteger sent = new AtomicInteger();
    private final CompletableFuture<Integer> over = new CompletableFuture<>();
    private final CompletableFuture<Double> published = new CompletableFuture<>();
    private long lateSince;
    private volatile long lastLate;
    private volatile long longestLate;
    private volatile long sampled;

    /**
     * What came of it.
     *
     * @param sums of QoS 1 and of QoS 2
     * @param rate publications a second that were sent
     */
    record Outcome(List<DeliveryAccounting.Totals> sums, long repeats, double rate) {
        double fanOut() {
            return all(DeliveryAccounting.Totals::expected) / (double) all(DeliveryAccounting.Totals::published);
        }

        long doubtful() {
            return all(DeliveryAccounting.Totals::inDoubt);
        }

        /** Everything that was to come has come. */
        void assertComplete() {
            assertThat(sums).allSatisfy(each -> {
                assertThat(each.droppedTotal()).isZero();
                assertThat(each.delivered()).isEqualTo(each.expected());
            });
        }

        private long all(ToLongFunction<DeliveryAccounting.Totals> figure) {
            return sums.stream().mapToLong(figure).sum();
        }
    }

    Round(CityLoad load, Random random, int perSecond, Callable<Map<String, Long>> drops) throws Exception {
        this.load = load;
        this.random = random;
        this.perSecond = perSecond;
        this.drops = drops;
        this.dropsBefore = drops.call();
        this.guarantees = Guarantees.watching(
                load.oracle,
                books,
                missing,
                gaps,
                duplicates,
                NoLostDelivery.ofQos1(),
                new NoDeliveryOutsideFilter(),
                new PerEntityOrder());
    }

    void start() {
        Thread publisher = new Thread(this::run, "round");
        publisher.setDaemon(true);
        publisher.start();
    }

    private void run() {
        try {
            published.complete(publish());
        } catch (RuntimeException | Error e) {
            published.completeExceptionally(e);
        }
    }

    private double publish() {
        List<CompletableFuture<?>> answers = new ArrayList<>();
        long interval = TimeUnit.SECONDS.toNanos(1) / perSecond;
        long start = System.nanoTime();
        int n = 0;
        for (; !over.isDone() || n < over.join(); n++) {
            LockSupport.parkNanos(start + n * interval - System.nanoTime());
            if (n % (perSecond / SAMPLES_PER_SECOND) == 0) {
                sample(System.nanoTime());
            }
            answers.add(publishOne());
            sent.incrementAndGet();
        }
        double rate = n / ((System.nanoTime() - start) / 1e9);
        answers.forEach(CompletableFuture::join);
        return rate;
    }

    private CompletableFuture<Void> publishOne() {
        int number = load.numbers.getAndIncrement();
        int publisher = number % load.publishers.size();
        Publisher by = load.publishers.get(publisher);
        String id = String.valueOf(number);
        String topic = CityClients.topic(random);
        String entity = load.detectors.get(random.nextInt(load.detectors.size()));
        guarantees.publishing(new Published(id, CityLoad.publisher(publisher), topic, entity, by.qos()));
        return by.publish(topic, id, entity).thenAccept(taken -> {
            if (taken) {
                guarantees.acknowledged(id);
            } else {
                missing.inDoubt(id);
            }
        });
    }

    private void sample(long now) {
        if (missing.hasAnyOlderThan(now - LATE.toNanos())) {
            if (longestLate == 0 || now - lastLate > LATE.toNanos()) {
                lateSince = now - LATE.toNanos();
            }
            lastLate = now;
            longestLate = Math.max(longestLate, now - lateSince);
        }
        sampled = now;
    }

    void delivered(Delivered delivery) {
        guarantees.delivered(delivery);
    }

    int sent() {
        return sent.get();
    }

    void awaitSent(int number) {
        await().atMost(SETTLE).until(() -> sent.get() >= number);
    }

    /** Waits until whatever has happened by now is over. */
    void awaitCalm() {
        long since = System.nanoTime();
        await().atMost(SETTLE).until(() -> sampled - Math.max(lastLate, since) > CALM.toNanos());
    }

    /**
     * The longest time, at a stretch, from when something was published that was late until nothing was late any more: what
     * a fault costs, from its first moment.
     */
    Duration longestLate() {
        return Duration.ofNanos(longestLate);
    }

    Duration longestGap() {
        return gaps.longest();
    }

    /**
     * Publishes no more, waits for what is missing, and holds everything against the books.
     *
     * @param atLeast so many are published first
     */
    Outcome finish(int atLeast) throws Exception {
        over.complete(atLeast);
        double rate = published.get(10, TimeUnit.MINUTES);
        await().atMost(SETTLE).untilAsserted(() -> assertThat(missing.violations())
                .as("from publication %d of %d on; the edges dropped %s", missing.oldest(), sent(), drops.call())
                .isEmpty());
        Map<String, Long> dropped = new HashMap<>(drops.call());
        dropsBefore.forEach((reason, count) -> dropped.merge(reason, -count, Long::sum));
        dropped.forEach((reason, count) -> books.droppedByCount(reason, 1, count));
        guarantees.verify();
        return new Outcome(List.of(books.totals(1), books.totals(2)), duplicates.count(), rate);
    }

    /** Publishes no more, whatever came of it. */
    void abandon() {
        over.complete(0);
    }
}
