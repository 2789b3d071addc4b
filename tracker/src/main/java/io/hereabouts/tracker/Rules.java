package io.hereabouts.tracker;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.SilenceRule;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The tracker file together with the geofences of its collections, as they apply at one moment. Immutable.
 *
 * @param collections the resolved collections by name. A collection of the file is missing until it has been resolved
 *     once.
 * @param epoch a number that increases with each change that can affect stored entities: a new file, or a change of
 *     a collection's geofences
 */
record Rules(RuleSet file, Map<String, GeofenceCollection> collections, long epoch) {

    /** Returns whether the tracker file defines a collection with this name, even if it has not been resolved yet. */
    boolean definesCollection(String name) {
        for (CollectionRule rule : file.collections()) {
            if (rule.name().equals(name)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether a tracker file is configured. Without one, the tracker keeps the stored visits and timers,
     * because a forgotten setting must not cause an event for every parked vehicle.
     */
    boolean hasFile() {
        return !file.equals(RuleSet.NONE);
    }

    /** Returns whether a collection was removed from the tracker file, so that the visits to its geofences must end. */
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
