package io.hereabouts.router;

import io.hereabouts.model.index.DirectInterests;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.schemas.mqtt.DropReason;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicPartition;

/**
 * The metrics of all routers in one process. Every counter is registered at startup, so that it reports 0 before its
 * first event. Thread-safe.
 */
final class RouterMetrics {

    private final MeterRegistry registry;
    private final LongAdder publications = new LongAdder();
    private final LongAdder deliveries = new LongAdder();
    private final AtomicLong reportedDeliveries = new AtomicLong();
    private final LongAdder unmatched = new LongAdder();
    private final Counter applied;
    private final Counter fenced;
    private final Counter edgeGone;
    private final Counter tooLarge;
    private final Counter rerouted;
    private final Counter groupGone;
    private final Counter outsideGeofence;
    private final Counter retention;
    private final Counter skipped;
    private final Counter died;
    private final Timer loads;
    private final Set<FilterStore> open = ConcurrentHashMap.newKeySet();
    private final Set<DirectInterests> direct = ConcurrentHashMap.newKeySet();
    /** For each partition of {@code filters} that is being loaded, the number of offsets that remain to be read. */
    private final Map<TopicPartition, Long> toLoad = new ConcurrentHashMap<>();

    private final Set<Supplier<Number>> lags = ConcurrentHashMap.newKeySet();

    RouterMetrics(MeterRegistry registry) {
        this.registry = registry;
        counter("hereabouts.router.publications", publications);
        // A rejected delivery is subtracted, but Prometheus would mistake a counter that decreases for a restart.
        FunctionCounter.builder(
                        "hereabouts.router.deliveries",
                        deliveries,
                        written -> reportedDeliveries.accumulateAndGet(written.sum(), Math::max))
                .register(registry);
        counter("hereabouts.router.unmatched", unmatched);
        this.applied = registry.counter("hereabouts.router.applied");
        this.fenced = registry.counter("hereabouts.router.fenced");
        this.edgeGone = dropped(DropReason.EDGE_GONE);
        this.tooLarge = dropped(DropReason.DELIVERY_TOO_LARGE);
        this.rerouted = registry.counter("hereabouts.router.rerouted");
        this.groupGone = dropped(DropReason.GROUP_GONE);
        this.outsideGeofence = dropped(DropReason.OUTSIDE_GEOFENCE);
        this.retention = dropped(DropReason.RETENTION);
        this.skipped = registry.counter("hereabouts.router.load.skipped");
        this.died = registry.counter("hereabouts.router.threads.died");
        List.of(DeadLetters.UNDECODABLE, DeadLetters.MISROUTED).forEach(this::deadLetters);
        this.loads = registry.timer("hereabouts.router.load");
        gauge(
                "hereabouts.router.load.remaining",
                () -> toLoad.values().stream().mapToLong(Long::longValue).sum());
        gauge("hereabouts.router.lag", this::lag);
        Gauge.builder("hereabouts.router.partitions", open, Set::size).register(registry);
        sum("hereabouts.router.pairs", FilterStore.Stats::pairs, interests -> 0);
        sum("hereabouts.router.interests", FilterStore.Stats::interests, DirectInterests::size);
        sum("hereabouts.router.index.bytes", FilterStore.Stats::bytes, DirectInterests::heapBytes);
    }

    /**
     * Includes a router in the lag metric.
     *
     * @param lag returns the number of publications that the router has not read yet, or NaN if that is unknown
     */
    void registerLag(Supplier<Number> lag) {
        lags.add(lag);
    }

    /**
     * Registers a gauge that is 1 while edges publish to a new generation that is not routed yet. The lag metric does
     * not include these publications.
     */
    void registerSwitching(BooleanSupplier switching) {
        gauge("hereabouts.router.switching", () -> switching.getAsBoolean() ? 1 : 0);
    }

    void unregisterLag(Supplier<Number> lag) {
        lags.remove(lag);
    }

    /**
     * Returns the total number of publications that the routers of this process have not read yet. A router whose
     * publications are paused does not know its lag, and is left out. Returns NaN if no router knows its lag.
     */
    private double lag() {
        double[] known = lags.stream()
                .mapToDouble(lag -> lag.get().doubleValue())
                .filter(lag -> !Double.isNaN(lag))
                .toArray();
        return known.length == 0 ? Double.NaN : Arrays.stream(known).sum();
    }

    private void gauge(String name, Supplier<Number> value) {
        Gauge.builder(name, value).register(registry);
    }

    private void sum(String name, ToLongFunction<FilterStore.Stats> ofStore, ToLongFunction<DirectInterests> ofDirect) {
        gauge(
                name,
                () -> open.stream().map(FilterStore::stats).mapToLong(ofStore).sum()
                        + direct.stream().mapToLong(ofDirect).sum());
    }

    void publication() {
        publications.increment();
    }

    void delivery() {
        deliveries.increment();
    }

    void nothingMatched() {
        unmatched.increment();
    }

    void applied() {
        applied.increment();
    }

    void fenced() {
        fenced.increment();
    }

    void edgeGone() {
        edgeGone.increment();
    }

    void deliveryTooLarge() {
        tooLarge.increment();
    }

    /** Counts a {@link #delivery} as dropped and no longer as written, because Kafka has rejected it as too large. */
    void deliveryRejected() {
        deliveries.decrement();
        tooLarge.increment();
    }

    /**
     * Counts a publication that an edge has returned, and that is sent to another edge of its shared subscription
     * group.
     */
    void rerouted() {
        rerouted.increment();
    }

    /**
     * Counts a rerouted publication that is dropped because its shared subscription group has no further edge.
     *
     * @param hasGeofence whether the publication has a geofence, which selects the drop reason
     */
    void rerouteDropped(boolean hasGeofence) {
        (hasGeofence ? outsideGeofence : groupGone).increment();
    }

    void lostToRetention(long count) {
        retention.increment((double) count);
    }

    void deadLetter(String reason) {
        deadLetters(reason).increment();
    }

    void undecodableInLoad() {
        skipped.increment();
    }

    void loadRemaining(TopicPartition partition, long offsets) {
        toLoad.put(partition, offsets);
    }

    /** Records that the load of a partition has finished or failed, so that it no longer counts as remaining work. */
    void loadEnds(TopicPartition partition) {
        toLoad.remove(partition);
    }

    void loaded(Duration took) {
        loads.record(took);
    }

    void threadDied() {
        died.increment();
    }

    void opened(FilterStore store) {
        open.add(store);
    }

    void opened(DirectInterests interests) {
        direct.add(interests);
    }

    void closed(DirectInterests interests) {
        direct.remove(interests);
    }

    void closed(FilterStore store) {
        open.remove(store);
    }

    private Counter deadLetters(String reason) {
        return registry.counter("hereabouts.router.dead_letters", "reason", reason);
    }

    private Counter dropped(DropReason reason) {
        return registry.counter("hereabouts.router.dropped", "reason", reason.tag());
    }

    private void counter(String name, LongAdder adder) {
        FunctionCounter.builder(name, adder, LongAdder::doubleValue).register(registry);
    }
}
