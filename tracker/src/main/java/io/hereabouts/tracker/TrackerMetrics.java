package io.hereabouts.tracker;

import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.runtime.ops.MonotonicClock;
import io.hereabouts.tracker.alarm.Alarm;
import io.hereabouts.tracker.message.EventKind;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.rules.RuleResolver;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** The metrics of a tracker process. Thread-safe. */
final class TrackerMetrics {

    private final MeterRegistry registry;
    private final Map<Outcome, Counter> publications = new EnumMap<>(Outcome.class);
    private final Map<EventKind, Counter> events = new EnumMap<>(EventKind.class);
    private final MultiGauge geofences;
    private final MultiGauge stale;
    private final MultiGauge failing;
    private final ReachedLimits limits;

    TrackerMetrics(MeterRegistry registry) {
        this.registry = registry;
        for (Outcome outcome : Outcome.values()) {
            String tag = outcome.name().toLowerCase(Locale.ROOT);
            publications.put(outcome, registry.counter("hereabouts.tracker.publications", "outcome", tag));
        }
        for (EventKind kind : EventKind.values()) {
            events.put(kind, registry.counter("hereabouts.tracker.events", "event", kind.toString()));
        }
        List.of("applied", "refused").forEach(this::reloads);
        this.geofences = MultiGauge.builder("hereabouts.tracker.geofences").register(registry);
        this.stale = MultiGauge.builder("hereabouts.tracker.collection.stale").register(registry);
        this.failing = MultiGauge.builder("hereabouts.tracker.alarm.failing").register(registry);
        this.limits = new ReachedLimits(registry, MonotonicClock.MONOTONIC);
    }

    ReachedLimits limits() {
        return limits;
    }

    void publication(Outcome outcome) {
        Objects.requireNonNull(publications.get(outcome)).increment();
    }

    void event(TrackerEvent event) {
        Objects.requireNonNull(events.get(event.kind())).increment();
    }

    /**
     * Returns the counter of the versions of the rules that had an outcome.
     *
     * @param outcome {@code applied} or {@code refused}
     */
    Counter reloads(String outcome) {
        return registry.counter("hereabouts.tracker.reloads", "outcome", outcome);
    }

    void gauge(String name, Supplier<Number> value) {
        Gauge.builder("hereabouts.tracker." + name, value).register(registry);
    }

    /** Registers the gauges of each collection and alarm, and removes the gauges of those that no longer exist. */
    void rules(RuleResolver resolver) {
        List<String> collections = resolver.rules().geofences().document().collections().stream()
                .map(CollectionRule::name)
                .toList();
        register(
                geofences,
                "collection",
                collections,
                name -> resolver.rules().geofences().sizeOf(name));
        register(stale, "collection", collections, name -> resolver.isStale(name) ? 1 : 0);
        register(failing, "alarm", resolver.rules().alarms().keySet(), name -> {
            Alarm alarm = resolver.rules().alarms().get(name);
            return alarm != null && alarm.problem().isPresent() ? 1 : 0;
        });
    }

    private static void register(MultiGauge gauge, String tag, Collection<String> names, ToIntFunction<String> value) {
        gauge.register(names.stream()
                .<MultiGauge.Row<?>>map(name -> MultiGauge.Row.of(Tags.of(tag, name), () -> value.applyAsInt(name)))
                .toList());
    }
}
