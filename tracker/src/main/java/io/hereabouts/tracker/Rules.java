package io.hereabouts.tracker;

import io.hereabouts.tracker.TrackerFile.SilenceRule;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The tracker file together with the members of its collections, as they apply at one moment. Immutable.
 *
 * @param collections the collections by name. A collection of the file is missing here until it has been resolved once.
 * @param epoch increases with each change that can affect stored entities: a new file, or the removal of a geofence
 */
record Rules(TrackerFile file, Map<String, GeofenceCollection> collections, long epoch) {

    /** Whether the file has a collection with this name, resolved or not. */
    boolean definesCollection(String name) {
        return file.collections().stream().anyMatch(rule -> rule.name().equals(name));
    }

    /**
     * Whether the visits to a collection have to end, because the file no longer has it. A tracker that was started
     * without a file removes nothing, because a forgotten setting must not cause an exit for every parked vehicle.
     */
    boolean hasRemoved(String collection) {
        return !file.equals(TrackerFile.NONE) && !definesCollection(collection);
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
