package io.hereabouts.tracker.rules;

import com.google.common.collect.Sets;
import io.hereabouts.tracker.geofence.GeofenceCollection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * An earlier version of the rules, which still applies to the publications that Kafka has stored before its end. It no
 * longer follows the world model. Immutable.
 *
 * @param until when Kafka stored the next version, in epoch milliseconds
 */
public record ReplacedRules(ResolvedRules rules, long until) {

    private static final int MAX_VERSIONS = 20;

    /**
     * Returns the newest of some versions that fit into the limit together with the current collections. Versions share
     * the collections that have not changed, so these count once.
     *
     * @param versions oldest first, as in the result
     */
    static List<ReplacedRules> newestWithin(
            int maxGeofences, List<ReplacedRules> versions, Collection<GeofenceCollection> current) {
        Set<GeofenceCollection> all = Sets.newIdentityHashSet();
        all.addAll(current);
        List<ReplacedRules> kept = new ArrayList<>();
        for (ReplacedRules version : versions.reversed()) {
            all.addAll(version.rules.geofences().collections().values());
            if (kept.size() == MAX_VERSIONS
                    || all.stream().mapToLong(each -> each.ids().size()).sum() > maxGeofences) {
                break;
            }
            kept.addFirst(version);
        }
        return List.copyOf(kept);
    }
}
