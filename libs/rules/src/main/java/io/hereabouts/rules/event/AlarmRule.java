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
 * A rule that raises an alarm for an entity when a condition on its messages or its state has held for
 * {@code forMillis} milliseconds.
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
        Subject test,
        @Nullable String collection,
        @Nullable String outside,
        AlarmCondition raise,
        @Nullable AlarmCondition clear,
        long forMillis) {

    /** What the conditions of an alarm read. */
    public enum Subject {
        /** Each message, once. The latest values supply the fields that a live message lacks. */
        MESSAGES,
        /** The entity's present values on the matching topic names, whenever the result may have changed. */
        STATE
    }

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
        Subject test = entry.oneOf("test", "messages", "state").equals("state") ? Subject.STATE : Subject.MESSAGES;
        boolean hasGeofence = entry.has("collection");
        Optional<AlarmCondition> raise =
                entry.require("raise").parsed("raise", text -> condition(text, test, hasGeofence));
        Optional<AlarmCondition> clear = entry.parsed("clear", text -> condition(text, test, hasGeofence));
        double seconds =
                entry.parsed("for", text -> RuleKeys.number(text, 0, "seconds")).orElse(0.0);
        entry.refuseUnknownKeys();
        return raise.map(condition -> new AlarmRule(
                name, topic, test, collection, outside, condition, clear.orElse(null), Math.round(seconds * 1_000)));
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

    private static AlarmCondition condition(String text, Subject test, boolean hasGeofence) {
        AlarmCondition condition = AlarmCondition.compile(text);
        if (condition.readsGeofence() && !hasGeofence) {
            throw new IllegalArgumentException("uses the variable geofence, which needs the key 'collection'");
        }
        if (condition.readsUserProperties() && test == Subject.STATE) {
            throw new IllegalArgumentException(
                    "uses the variable user_properties, which the state does not keep; use 'test: messages'");
        }
        return condition;
    }

    /** Records a problem in the document if its alarms together can take too much work for one message. */
    public static void checkTotalCost(List<AlarmRule> alarms, StrictObject document) {
        long passes = alarms.stream().mapToLong(AlarmRule::passes).sum();
        if (passes > AlarmCondition.MAX_TOTAL_PASSES) {
            document.problem(
                    "alarms",
                    "the alarms together may read a message " + passes + " times, the limit is "
                            + AlarmCondition.MAX_TOTAL_PASSES + "; use fewer alarms, or shorter patterns");
        }
    }

    /** A message is tested against only one of the two conditions, but the state is tested against both. */
    private long passes() {
        long ofClear = clear == null ? 0 : clear.passes();
        return testsState() ? raise.passes() + ofClear : Math.max(raise.passes(), ofClear);
    }

    public boolean testsState() {
        return test == Subject.STATE;
    }

    /** Returns whether the alarm depends on the entity's place, through {@code collection} or {@code outside}. */
    public boolean readsPlace() {
        return collection != null || outside != null;
    }

    public boolean readsTime() {
        return raise.readsTime() || (clear != null && clear.readsTime());
    }

    public boolean readsProperties() {
        return raise.readsProperties() || (clear != null && clear.readsProperties());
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
        return readsPlace() || readsProperties();
    }
}
