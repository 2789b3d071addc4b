package io.hereabouts.tracker.aggregate;

import io.hereabouts.rules.event.AggregateRule;
import io.hereabouts.schemas.avro.Contribution;
import io.hereabouts.schemas.avro.SentContribution;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.expression.ContentFilter.Verdict;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.tracker.time.Uptime;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What one entity contributes to the aggregates of its places, as a function of its latest state. An instance is a
 * working copy that belongs to an {@code EntityTrack}. Times are epoch milliseconds. Not thread-safe.
 */
public final class Contributions {

    /**
     * A payload of the latest state.
     *
     * @param arrival the time from which the payload ages
     */
    public record Latest(StatePayload stored, long arrival, boolean isReplayed) {}

    /** The latest state of the entity. */
    public interface Member {

        List<Latest> payloads();

        /** Returns the ids of the geofences of a collection that the entity is in. */
        List<String> geofences(String collection);

        /** Returns the properties of the entity in the world model. */
        Map<String, String> properties();
    }

    private final String entity;
    private final Aggregates aggregates;
    private final Member member;
    private final Map<String, SentContribution> sent = new LinkedHashMap<>(0);
    private final Map<String, byte @Nullable []> records = new LinkedHashMap<>(0);
    private boolean changed;

    public Contributions(String entity, List<SentContribution> stored, Aggregates aggregates, Member member) {
        this.entity = entity;
        this.aggregates = aggregates;
        this.member = member;
        stored.forEach(each -> sent.put(each.getRule(), each));
    }

    /** Returns the keys of the records that a deleted entity must remove from the Kafka topic. */
    public static List<String> keysOf(String entity, List<SentContribution> stored) {
        return stored.stream()
                .flatMap(each -> each.getPlaces().stream().map(place -> key(place, each.getRule(), entity)))
                .toList();
    }

    private static String key(String place, String rule, String entity) {
        return ContributionKeys.ofResult(place, rule) + entity;
    }

    /**
     * Computes the contributions anew. The caller must have applied all publications up to the end of the uptime,
     * because payloads expire until then.
     */
    public void update(Uptime uptime) {
        for (String rule : List.copyOf(sent.keySet())) {
            if (aggregates.hasRemoved(rule)) {
                replace(rule, null);
            }
        }
        aggregates.resolved().forEach((name, aggregate) -> replace(name, compute(aggregate, uptime)));
    }

    private @Nullable SentContribution compute(Aggregate aggregate, Uptime uptime) {
        AggregateRule rule = aggregate.rule();
        List<String> places = aggregate.membership() == null
                ? member.geofences(Objects.requireNonNull(rule.collection()))
                : aggregate.membership().placesOf(entity);
        if (places.isEmpty()) {
            return null;
        }
        // The expiry is remembered, because the uptime is unknown for a moment after a task has started.
        SentContribution before = sent.get(rule.name());
        long expiredUntil =
                (before != null && before.getMaxAge() == rule.maxAgeMillis()) ? before.getExpiredUntil() : 0;
        List<Latest> recent = new ArrayList<>();
        for (Latest payload : member.payloads()) {
            if (payload.arrival > expiredUntil && rule.topic().matches(payload.stored.getTopic())) {
                recent.add(payload);
            }
        }
        for (Latest payload : List.copyOf(recent)) {
            if (uptime.due(payload.arrival, rule.maxAgeMillis()) <= uptime.until()) {
                expiredUntil = Math.max(expiredUntil, payload.arrival);
                recent.remove(payload);
            }
        }
        ByteBuffer value = ByteBuffer.wrap(Framing.encode(evaluate(rule, recent)));
        return new SentContribution(rule.name(), places, value, rule.maxAgeMillis(), expiredUntil);
    }

    /** Takes the verdict of the filter, and each value, from the newest payload that has one. */
    private Contribution evaluate(AggregateRule rule, List<Latest> recent) {
        recent.sort(Comparator.comparingLong((Latest payload) -> payload.stored.getTime())
                .reversed());
        // The properties are read first, because CEL would turn an outage of the world model into a missing value.
        Map<String, String> properties = (rule.readsProperties() && !recent.isEmpty()) ? member.properties() : Map.of();
        Map<Latest, ContentFilter.Input> parsed = new HashMap<>();
        Function<Latest, ContentFilter.Input> input =
                payload -> parsed.computeIfAbsent(payload, absent -> inputOf(absent, properties));
        ContentFilter filter = rule.filter();
        boolean passes = recent.stream()
                .map(payload ->
                        filter == null ? Verdict.TRUE : input.apply(payload).test(filter))
                .filter(verdict -> verdict != Verdict.FAILED)
                .findFirst()
                .filter(Verdict.TRUE::equals)
                .isPresent();
        if (!passes) {
            return new Contribution(rule.digest(), false, false, 0L, List.of());
        }
        List<Double> values = new ArrayList<>();
        boolean isReplayed = recent.get(0).isReplayed;
        for (AggregateRule.Field field : rule.fields()) {
            double value = Double.NaN;
            double weight = 1;
            for (int i = 0; i < recent.size() && Double.isNaN(value); i++) {
                ContentFilter.Input payload = input.apply(recent.get(i));
                weight = field.weight() == null ? 1 : field.weight().evaluate(payload);
                value = weight >= 0 ? field.value().evaluate(payload) : Double.NaN;
                isReplayed |= !Double.isNaN(value) && recent.get(i).isReplayed;
            }
            values.addAll(List.of(value, weight));
        }
        return new Contribution(
                rule.digest(), true, isReplayed, recent.get(0).stored.getTime(), values);
    }

    private ContentFilter.Input inputOf(Latest payload, Map<String, String> properties) {
        ByteBuffer bytes = Objects.requireNonNullElse(payload.stored.getPayload(), ByteBuffer.allocate(0));
        return new ContentFilter.Input(payload.stored.getTopic(), entity, properties, bytes);
    }

    private void replace(String rule, @Nullable SentContribution after) {
        SentContribution before = after == null ? sent.remove(rule) : sent.put(rule, after);
        if (Objects.equals(before, after)) {
            return;
        }
        changed = true;
        if (before != null && (after == null || !before.getPlaces().equals(after.getPlaces()))) {
            before.getPlaces().forEach(place -> records.put(key(place, rule, entity), null));
        }
        if (after != null) {
            after.getPlaces()
                    .forEach(place -> records.put(
                            key(place, rule, entity), after.getValue().array()));
        }
    }

    /** Returns when the next payload expires; {@link Uptime#NEVER} if none counts. */
    public long nextDue(Uptime uptime) {
        long next = Uptime.NEVER;
        for (SentContribution each : sent.values()) {
            Aggregate aggregate = aggregates.resolved().get(each.getRule());
            for (Latest payload : member.payloads()) {
                if (aggregate != null
                        && payload.arrival > each.getExpiredUntil()
                        && aggregate.rule().topic().matches(payload.stored.getTopic())) {
                    next = Math.min(next, uptime.due(payload.arrival, each.getMaxAge()));
                }
            }
        }
        return next;
    }

    public boolean hasChanged() {
        return changed;
    }

    /** Returns the records that the changes write to the Kafka topic, by key. A null value is a tombstone. */
    public Map<String, byte @Nullable []> records() {
        return records;
    }

    public List<SentContribution> toStored() {
        return List.copyOf(sent.values());
    }
}
