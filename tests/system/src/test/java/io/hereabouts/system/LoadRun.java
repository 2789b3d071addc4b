package io.hereabouts.system;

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
import io.hereabouts.testkit.guarantee.PublishLoop;
import io.hereabouts.testkit.oracle.Published;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * One run of a {@link CityLoad}. It publishes at a steady rate, also during faults, until it is finished, and checks
 * all guarantees with its own delivery accounting. Publications are numbered across all runs.
 */
final class LoadRun implements AutoCloseable {

    private static final Duration SETTLE = Duration.ofMinutes(2);

    private final CityLoad load;
    private final List<Publisher> publishers;
    private final Random random;
    private final int perSecond;
    private final Callable<Map<String, Long>> drops;
    private final Map<String, Long> dropsBefore;
    private final DeliveryAccounting accounting = new DeliveryAccounting();
    private final NoDuplicateDelivery duplicates = NoDuplicateDelivery.strict();
    private final PendingDeliveries pending = PendingDeliveries.ofQos0();
    private final DeliveryGaps gaps;
    private final Guarantees guarantees;
    private final List<CompletableFuture<?>> acks = new ArrayList<>();
    private final AtomicInteger lastInDoubt = new AtomicInteger();
    private @Nullable PublishLoop loop;

    /**
     * The result of a run.
     *
     * @param totals the totals for QoS 1 and for QoS 2
     * @param rate the publications sent per second
     */
    record Outcome(List<DeliveryAccounting.Totals> totals, long duplicates, double rate) {
        long inDoubt() {
            return all(DeliveryAccounting.Totals::inDoubt);
        }

        /** Asserts that every expected delivery has arrived and that none was dropped. */
        void assertComplete() {
            assertThat(totals).allSatisfy(each -> {
                assertThat(each.droppedTotal()).isZero();
                assertThat(each.delivered()).isEqualTo(each.expected());
            });
            assertThat(all(DeliveryAccounting.Totals::expected)).isPositive();
        }

        private long all(ToLongFunction<DeliveryAccounting.Totals> figure) {
            return totals.stream().mapToLong(figure).sum();
        }
    }

    LoadRun(CityLoad load, List<Publisher> publishers, Random random, int perSecond, Callable<Map<String, Long>> drops)
            throws Exception {
        this.load = load;
        this.publishers = List.copyOf(publishers);
        this.gaps = new DeliveryGaps(load.partitions);
        this.random = random;
        this.perSecond = perSecond;
        this.drops = drops;
        this.dropsBefore = drops.call();
        this.guarantees = Guarantees.watching(
                load.oracle,
                accounting,
                pending,
                gaps,
                duplicates,
                NoLostDelivery.ofQos1(),
                new NoDeliveryOutsideFilter(),
                new PerEntityOrder());
    }

    void start() {
        loop = PublishLoop.start(
                perSecond,
                () -> {
                    acks.add(publishOne());
                    return 1;
                },
                pending);
    }

    private PublishLoop loop() {
        return Objects.requireNonNull(loop, "the run has not been started");
    }

    private CompletableFuture<Void> publishOne() {
        int number = load.numbers.getAndIncrement();
        int publisher = number % publishers.size();
        Publisher by = publishers.get(publisher);
        String id = String.valueOf(number);
        String topic = CityClients.topic(random);
        String entity = load.detectors.get(random.nextInt(load.detectors.size()));
        guarantees.publishing(new Published(id, CityLoad.publisher(publisher), topic, entity, by.qos()));
        return by.publish(topic, id, entity).thenAccept(acknowledged -> {
            if (acknowledged) {
                guarantees.acknowledged(id);
            } else {
                lastInDoubt.accumulateAndGet(number, Math::max);
                pending.inDoubt(id);
            }
        });
    }

    void delivered(Delivered delivery) {
        guarantees.delivered(delivery);
    }

    /**
     * Waits until the system works: it has delivered the publications of one second that were sent after this call, and
     * after the last publication whose outcome is in doubt.
     */
    void awaitDeliveries() {
        int from = load.numbers.get();
        await().atMost(SETTLE)
                .untilAsserted(() -> assertThat(Math.min(load.numbers.get(), pending.oldest()))
                        .as("the first publication that has not been delivered")
                        .isGreaterThan(Math.max(from, lastInDoubt.get()) + perSecond));
    }

    /** Waits until no delivery has been late for a while. */
    void awaitSteady() {
        long since = System.nanoTime();
        await().atMost(SETTLE).until(() -> loop().isSteadySince(since));
    }

    /**
     * Returns the longest period from sending a publication that arrived late until no delivery was late any more. This
     * measures the whole effect of a fault.
     */
    Duration longestLate() {
        return loop().longestLate();
    }

    Duration longestGap() {
        return gaps.longest();
    }

    /**
     * Stops publishing, waits for pending deliveries, and verifies the guarantees.
     *
     * @param atLeast the number of publications to reach before stopping
     */
    Outcome finish(int atLeast) throws Exception {
        double rate = loop().finish(atLeast, Duration.ofMinutes(10));
        CompletableFuture.allOf(acks.toArray(CompletableFuture<?>[]::new)).get(10, TimeUnit.MINUTES);
        await().atMost(SETTLE)
                .untilAsserted(() -> assertThat(pending.violations())
                        .as(
                                "from publication %d of %d on; the edges dropped %s",
                                pending.oldest(), load.numbers.get(), drops.call())
                        .isEmpty());
        Map<String, Long> dropped = new HashMap<>(drops.call());
        dropsBefore.forEach((reason, count) -> dropped.merge(reason, -count, Long::sum));
        dropped.forEach((reason, count) -> accounting.droppedByCount(reason, 1, count));
        guarantees.verify();
        return new Outcome(List.of(accounting.totals(1), accounting.totals(2)), duplicates.count(), rate);
    }

    /** Stops publishing without verifying anything. */
    @Override
    public void close() {
        loop().close();
    }
}
