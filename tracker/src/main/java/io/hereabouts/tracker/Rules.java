package io.hereabouts.tracker;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.SilenceRule;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rules together with the geofences of their collections, as they apply at one moment. Immutable, except for the
 * positions in {@code moving}.
 *
 * @param collections the resolved collections by name. A collection is missing until it has been resolved
 *     once.
 * @param moving the collections with moving geofences, which are not among {@code collections}. Their geofences move
 *     without a new epoch.
 * @param epoch a number that increases with each change that can affect stored entities: new rules, or a change of
 *     a collection's geofences
 */
record Rules(RuleSet file, Map<String, GeofenceCollection> collections, MovingEntities moving, long epoch) {

    /** Returns whether the rules define a collection with this name, even if it has not been resolved yet. */
    boolean definesCollection(String name) {
        for (CollectionRule rule : file.collections()) {
            if (rule.name().equals(name)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether any rules are stored. Without them, the tracker keeps the stored visits and timers, because an
     * upgrade or a lost Kafka topic must not cause an event for every parked vehicle.
     */
    boolean hasFile() {
        return !file.equals(RuleSet.NONE);
    }

    /** Returns whether a collection was removed from the rules, so that the visits to its geofences must end. */
    boolean hasRemoved(String collection) {
        return hasFile() && !definesCollection(collection);
    }

    @Nullable
    SilenceRule silenceRule(String name) {
        for (SilenceRule rule : file.silenceRules()) {
            if (rule.name().equals(name)) {
                return rule;
            }
        }
        return null;
    }
}
