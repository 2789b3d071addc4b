package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.world.UnresolvableException;
import java.util.List;

/**
 * The reason why the resolver refuses an edge's request for an interest.
 *
 * @param reasonCode the MQTT reason code: Implementation specific error if the request is invalid, Quota exceeded if it
 *     may succeed later or with a smaller neighborhood, or Server unavailable if restored sessions should wait for it
 * @param reason a text for the MQTT Reason String that says what is wrong and where
 */
record Refusal(ReasonCode reasonCode, String reason) {

    static Refusal of(UnresolvableException cause) {
        String reason = String.valueOf(cause.getMessage());
        return switch (cause.reason()) {
            case UNKNOWN_REFERENCE, NO_GEOMETRY -> new Refusal(ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, reason);
            case MOVING_REFERENCE ->
                new Refusal(ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, MovingReferences.report(reason));
            case TOO_MANY_ENTITIES, TOO_SLOW, TOO_COMPLEX -> new Refusal(ReasonCode.QUOTA_EXCEEDED, reason);
            case UNAVAILABLE -> new Refusal(ReasonCode.SERVER_UNAVAILABLE, reason);
        };
    }

    static Refusal sameHandle(NeighborhoodId id, NeighborhoodId other) {
        return new Refusal(
                ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                "$: neighborhood " + id + " has the same handle as " + other
                        + ", which is in use; change the descriptor");
    }

    /**
     * Returns the refusal for a neighborhood that other edges still use, although references have been left out.
     *
     * @param warning the neighborhood's warning, which says whether those references are moving entities
     */
    static Refusal unknownReferences(String descriptor, List<EntityId> ids, String warning) {
        if (MovingReferences.areReportedIn(warning)) {
            return new Refusal(ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, warning);
        }
        String unknown = "unknown entity '" + ids.get(0) + "'";
        return new Refusal(
                ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                Geofence.Resolved.ofCanonical(descriptor).isPresent()
                        ? "geofence: " + unknown
                        : "$.stages: " + unknown + ", or it has no geometry");
    }
}
