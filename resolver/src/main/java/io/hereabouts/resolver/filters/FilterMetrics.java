package io.hereabouts.resolver.filters;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;

/** The resolver's metrics about requests, resolutions and changes of the world model. Thread-safe. */
public final class FilterMetrics {

    private final MeterRegistry meters;
    private final AtomicInteger neighborhoods = new AtomicInteger();
    private final AtomicInteger refreshes = new AtomicInteger();

    /**
     * Registers the gauges, and registers the counters with the value 0. A process uses one instance for all
     * generations of the Kafka topics.
     */
    public FilterMetrics(MeterRegistry meters) {
        this.meters = meters;
        Gauge.builder("hereabouts.resolver.neighborhoods", neighborhoods, AtomicInteger::get)
                .description("neighborhoods that this resolver knows")
                .register(meters);
        Gauge.builder("hereabouts.resolver.refreshes.waiting", refreshes, AtomicInteger::get)
                .description("neighborhoods that wait to be resolved again because the world changed")
                .register(meters);
        register("requests", "outcome", "known", "new", "everywhere", "refused", "leave");
        register("footprints", "outcome", "affected", "unaffected");
        register("dropped", "reason", "undecodable", "misrouted", "undecodable_filter", "edge_gone", "reply_failed");
        meters.counter("hereabouts.resolver.takeovers");
    }

    private void register(String name, String tag, String... values) {
        for (String value : values) {
            meters.counter("hereabouts.resolver." + name, tag, value);
        }
    }

    /** Counts a request by its outcome. The outcome {@code leave} counts the withdrawal of an interest. */
    void request(String outcome) {
        meters.counter("hereabouts.resolver.requests", "outcome", outcome).increment();
    }

    void request(Reply.Outcome outcome) {
        request(outcome.name().toLowerCase(Locale.ROOT));
    }

    /** Records the duration of a resolution, tagged with {@code resolved} or with the cause of its failure. */
    void resolution(String outcome, Duration duration) {
        Timer.builder("hereabouts.resolver.resolutions")
                .tag("outcome", outcome)
                .register(meters)
                .record(duration);
    }

    /** Counts an input record or a reply that the resolver has dropped. */
    void dropped(String reason) {
        meters.counter("hereabouts.resolver.dropped", "reason", reason).increment();
    }

    /** Counts the start of an ownership epoch, which follows a gain of partitions or a failure. */
    void takeover() {
        meters.counter("hereabouts.resolver.takeovers").increment();
    }

    /**
     * Records how long it took to compare a change of the world model with the neighborhoods, and how many were
     * affected.
     */
    void change(ChangeImpact impact, Duration duration) {
        Timer.builder("hereabouts.resolver.world.changes").register(meters).record(duration);
        meters.counter("hereabouts.resolver.footprints", "outcome", "unaffected")
                .increment((double) impact.examined() - impact.affected());
        meters.counter("hereabouts.resolver.footprints", "outcome", "affected").increment(impact.affected());
    }

    /**
     * Sets the gauges of neighborhoods.
     *
     * @param known the number of neighborhoods in the registry
     * @param waiting the number of neighborhoods that wait to be resolved again
     */
    void neighborhoods(int known, int waiting) {
        neighborhoods.set(known);
        refreshes.set(waiting);
    }
}
