package io.hereabouts.tracker;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.SilenceRule;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The rules together with the geofences of their collections, as they apply at one moment. Immutable, except for the
 * positions in {@code moving}.
 *
 * @param collections the resolved collections by name. A collection is missing until it has been resolved once.
 * @param moving the collections with moving geofences, which are not among {@code collections}. Their geofences move
 *     without a new epoch.
 * @param members the entity ids of each silence rule with {@code entities}, by its name. A rule is missing until it has
 *     been resolved once.
 * @param alarms the alarms by name, in the order of the document
 * @param epoch a number that increases with each change that can affect stored entities: new rules, or a change of
 *     a collection's geofences or a silence rule's members
 */
record ResolvedRules(
        RuleSet document,
        Map<String, GeofenceCollection> collections,
        MovingEntities moving,
        Map<String, Set<String>> members,
        Map<String, Alarm> alarms,
        long epoch) {

    /** Returns whether the rules define a collection with this name, even if it has not been resolved yet. */
    boolean definesCollection(String name) {
        return collectionRule(name) != null;
    }

    @Nullable
    CollectionRule collectionRule(String name) {
        for (CollectionRule rule : document.collections()) {
            if (rule.name().equals(name)) {
                return rule;
            }
        }
        return null;
    }

    /** Returns the properties of a geofence for the conditions of alarms; null if there is no such geofence. */
    @Nullable
    Map<String, String> propertiesOf(String collection, String geofence) {
        GeofenceCollection fixed = collections.get(collection);
        if (fixed != null) {
            GeofenceCollection.Member member = fixed.member(geofence);
            return member == null ? null : member.allProperties();
        }
        MovingGeofences moved = moving.collection(collection);
        return moved == null || moved.isRemoved(geofence) ? null : Map.of();
    }

    /** Returns whether an entity is among the {@code entities} of a silence rule. */
    boolean isMember(String entity) {
        return members.values().stream().anyMatch(ids -> ids.contains(entity));
    }

    /**
     * Returns whether any rules are stored. Without them, the tracker keeps the stored visits and timers, because an
     * upgrade or a lost Kafka topic must not cause an event for every parked vehicle.
     */
    boolean areStored() {
        return !document.equals(RuleSet.NONE);
    }

    /** Returns whether a collection was removed from the rules, so that the visits to its geofences must end. */
    boolean hasRemoved(String collection) {
        return areStored() && !definesCollection(collection);
    }

    @Nullable
    SilenceRule silenceRule(String name) {
        for (SilenceRule rule : document.silenceRules()) {
            if (rule.name().equals(name)) {
                return rule;
            }
        }
        return null;
    }
}
