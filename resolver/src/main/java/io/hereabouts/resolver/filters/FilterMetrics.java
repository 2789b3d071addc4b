package io.hereabouts.resolver.filters;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;

/** The meters of requests, resolutions and world changes. Thread-safe. */
public final class FilterMetrics {

    private final MeterRegistry meters;
    private final AtomicInteger neighborhoods = new AtomicInteger();
    private final AtomicInteger refreshes = new AtomicInteger();

    /** Registers the gauges, and the counters at 0; one instance serves all generations of a process. */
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

    /** A request was answered, or an interest given up. */
    void request(String outcome) {
        meters.counter("hereabouts.resolver.requests", "outcome", outcome).increment();
    }

    void request(Reply.Outcome outcome) {
        request(outcome.name().toLowerCase(Locale.ROOT));
    }

    /** A neighborhood was resolved or refused by the world. */
    void resolution(String outcome, Duration duration) {
        Timer.builder("hereabouts.resolver.resolutions")
                .tag("outcome", outcome)
                .register(meters)
                .record(duration);
    }

    /** A record or a reply was dropped. */
    void dropped(String reason) {
        meters.counter("hereabouts.resolver.dropped", "reason", reason).increment();
    }

    /** An ownership epoch began, after a rebalance or a failure. */
    void takeover() {
        meters.counter("hereabouts.resolver.takeovers").increment();
    }

    /** A change of the world was compared with the neighborhoods. */
    void change(ChangeImpact impact, Duration duration) {
        Timer.builder("hereabouts.resolver.world.changes").register(meters).record(duration);
        meters.counter("hereabouts.resolver.footprints", "outcome", "unaffected")
                .increment((double) impact.examined() - impact.affected());
        meters.counter("hereabouts.resolver.footprints", "outcome", "affected").increment(impact.affected());
    }

    /**
     * Sets the gauges of neighborhoods.
     *
     * @param known neighborhoods
     * @param waiting those that are to be resolved again
     */
    void neighborhoods(int known, int waiting) {
        neighborhoods.set(known);
        refreshes.set(waiting);
    }
}
