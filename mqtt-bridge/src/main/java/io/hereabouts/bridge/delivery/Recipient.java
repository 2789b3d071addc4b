package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.model.interest.Group;
import io.hereabouts.schemas.avro.RetainFlag;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one client gets of one publication.
 *
 * @param qos the lower of the publication's and the highest of the matching subscriptions'
 * @param names of the matching subscriptions, as the client named them
 * @param subscriptionIdentifiers of the matching subscriptions
 * @param retain {@code RETAINED} if the client gets it because it was retained (MQTT 5.0 §3.3.1.3)
 * @param group null unless the client gets it as a member of a shared subscription
 */
public record Recipient(
        String client,
        int qos,
        List<Constraint.Name> names,
        List<Integer> subscriptionIdentifiers,
        RetainFlag retain,
        @Nullable Group group) {

    /** Whether the session's subscriptions and the deliveries alone say that it gets the publication. */
    boolean isReproducible() {
        return group == null && retain != RetainFlag.RETAINED;
    }

    /** The names that are, or are not, a {@code geofence-id}. */
    List<String> names(boolean geofenceIds) {
        return names.stream()
                .filter(name -> name.isGeofenceId() == geofenceIds)
                .map(Constraint.Name::value)
                .toList();
    }
}
