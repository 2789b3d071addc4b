package io.hereabouts.tracker;

import io.hereabouts.model.geofence.Event;
import io.hereabouts.rules.EventTopics;
import io.hereabouts.tracker.alarm.Alarm;
import io.hereabouts.tracker.geofence.GeofenceCollection;
import io.hereabouts.tracker.geofence.MovingGeofences;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** The metrics of a tracker process. Thread-safe. */
final class TrackerMetrics {

    private final MeterRegistry registry;
    private final Map<Outcome, Counter> publications = new EnumMap<>(Outcome.class);
    private final Map<String, Counter> events = new HashMap<>();
    private final MultiGauge geofences;
    private final MultiGauge stale;
    private final MultiGauge failing;

    TrackerMetrics(MeterRegistry registry) {
        this.registry = registry;
        for (Outcome outcome : Outcome.values()) {
            String tag = outcome.name().toLowerCase(Locale.ROOT);
            publications.put(outcome, registry.counter("hereabouts.tracker.publications", "outcome", tag));
        }
        Stream.concat(
                        Stream.of(Event.values()).map(Event::toString),
                        Stream.of(EventTopics.SILENT, EventTopics.RESUMED, EventTopics.RAISED, EventTopics.CLEARED))
                .forEach(name -> events.put(name, registry.counter("hereabouts.tracker.events", "event", name)));
        List.of("applied", "refused").forEach(this::reloads);
        this.geofences = MultiGauge.builder("hereabouts.tracker.geofences").register(registry);
        this.stale = MultiGauge.builder("hereabouts.tracker.collection.stale").register(registry);
        this.failing = MultiGauge.builder("hereabouts.tracker.alarm.failing").register(registry);
    }

    void publication(Outcome outcome) {
        publications(outcome, 1);
    }

    void publications(Outcome outcome, int count) {
        Objects.requireNonNull(publications.get(outcome)).increment(count);
    }

    void event(TrackerEvent event) {
        Objects.requireNonNull(events.get(event.name())).increment();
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

    /**
     * Registers the gauges of each geofence collection in the rules, and removes the gauges of collections that no
     * longer exist.
     */
    void collections(Supplier<ResolvedRules> rules, Predicate<String> isStale) {
        register(geofences, rules.get(), name -> {
            GeofenceCollection collection =
                    rules.get().geofences().collections().get(name);
            MovingGeofences moving = rules.get().geofences().moving().collection(name);
            return collection != null ? collection.size() : moving != null ? moving.size() : 0;
        });
        register(stale, rules.get(), name -> isStale.test(name) ? 1 : 0);
    }

    /** Registers the gauge of each alarm in the rules, and removes the gauges of alarms that no longer exist. */
    void alarms(Supplier<ResolvedRules> rules) {
        failing.register(rules.get().alarms().keySet().stream()
                .<MultiGauge.Row<?>>map(name -> MultiGauge.Row.of(Tags.of("alarm", name), () -> {
                    Alarm alarm = rules.get().alarms().get(name);
                    return alarm != null && alarm.problem().isPresent() ? 1 : 0;
                }))
                .toList());
    }

    private static void register(MultiGauge gauge, ResolvedRules rules, ToIntFunction<String> value) {
        gauge.register(rules.geofences().document().collections().stream()
                .<MultiGauge.Row<?>>map(rule ->
                        MultiGauge.Row.of(Tags.of("collection", rule.name()), () -> value.applyAsInt(rule.name())))
                .toList());
    }
}
