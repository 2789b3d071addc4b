package io.hereabouts.rules.event;

import io.hereabouts.model.text.Spelling;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.expression.AlarmCondition;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A rule that raises an alarm for an entity when a condition on its messages has held for {@code forMillis}
 * milliseconds.
 *
 * @param collection the name of a geofence collection, for each of whose geofences the alarm is tested while the entity
 *     is inside; null if the alarm does not depend on a place
 * @param outside the name of a geofence collection, outside all of whose geofences the alarm is tested; null if there
 *     is none, as always with a {@code collection}
 * @param clear the condition that clears a raised alarm; null if the alarm is cleared when {@code raise} is false
 */
public record AlarmRule(
        String name,
        TopicFilter topic,
        @Nullable String collection,
        @Nullable String outside,
        AlarmCondition raise,
        @Nullable AlarmCondition clear,
        long forMillis) {

    /**
     * Reads one entry of {@code alarms}. Returns empty if it has a problem, which is then recorded in the entry.
     *
     * @param collections the names of the document's geofence collections
     */
    public static Optional<AlarmRule> read(String name, StrictObject entry, Set<String> collections) {
        RuleKeys.checkName(name, entry);
        TopicFilter topic = RuleKeys.topicOrAggregates(entry);
        String collection = collection(entry, "collection", collections);
        String outside = collection(entry, "outside", collections);
        if (collection != null && outside != null) {
            entry.problem("outside", "expected only one of 'collection' and 'outside'");
        }
        boolean hasGeofence = entry.has("collection");
        Optional<AlarmCondition> raise = entry.require("raise").parsed("raise", text -> condition(text, hasGeofence));
        Optional<AlarmCondition> clear = entry.parsed("clear", text -> condition(text, hasGeofence));
        double seconds =
                entry.parsed("for", text -> RuleKeys.number(text, 0, "seconds")).orElse(0.0);
        entry.refuseUnknownKeys();
        return raise.map(condition -> new AlarmRule(
                name, topic, collection, outside, condition, clear.orElse(null), Math.round(seconds * 1_000)));
    }

    private static @Nullable String collection(StrictObject entry, String key, Set<String> collections) {
        String collection = entry.text(key).orElse(null);
        if (collection != null && !collections.contains(collection)) {
            entry.problem(
                    key,
                    "the alarm needs the collection '" + collection + "', which is not in these rules"
                            + Spelling.didYouMean(Spelling.nearest(collection, new TreeSet<>(collections))));
        }
        return collection;
    }

    private static AlarmCondition condition(String text, boolean hasGeofence) {
        AlarmCondition condition = AlarmCondition.compile(text);
        if (condition.readsGeofence() && !hasGeofence) {
            throw new IllegalArgumentException("uses the variable geofence, which needs the key 'collection'");
        }
        return condition;
    }

    /** Records a problem in the document if its alarms together can take too much work for one message. */
    public static void checkTotalCost(List<AlarmRule> alarms, StrictObject document) {
        // A message is tested against only one of the two conditions of an alarm.
        long passes = alarms.stream()
                .mapToLong(alarm -> Math.max(alarm.raise.passes(), alarm.clear == null ? 0 : alarm.clear.passes()))
                .sum();
        if (passes > AlarmCondition.MAX_TOTAL_PASSES) {
            document.problem(
                    "alarms",
                    "the alarms together may read a message " + passes + " times, the limit is "
                            + AlarmCondition.MAX_TOTAL_PASSES + "; use fewer alarms, or shorter patterns");
        }
    }

    /** Returns the conditions of this alarm that read the properties of the geofences of the named collection. */
    public Stream<AlarmCondition> conditionsOn(String collectionName) {
        return collectionName.equals(collection)
                ? Stream.concat(Stream.of(raise), Stream.ofNullable(clear)).filter(AlarmCondition::readsGeofence)
                : Stream.empty();
    }

    /** Returns the top-level fields of a payload that the conditions use, in alphabetical order. */
    public List<String> fields() {
        return Stream.concat(Stream.of(raise), Stream.ofNullable(clear))
                .flatMap(condition -> condition.fields().stream())
                .distinct()
                .sorted()
                .toList();
    }

    /** Returns whether a test can need the location or the properties of its entity in the world model. */
    public boolean readsWorld() {
        return collection != null
                || outside != null
                || raise.readsProperties()
                || (clear != null && clear.readsProperties());
    }
}
