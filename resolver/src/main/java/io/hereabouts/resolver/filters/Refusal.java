package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.List;

/**
 * The reason why the resolver refuses an edge's request for an interest.
 *
 * @param reasonCode the MQTT reason code: Implementation specific error if the request is invalid, Quota exceeded if it
 *     may succeed later or with a smaller neighborhood, or Server unavailable if restored sessions should wait for it
 * @param reason a text for the MQTT Reason String that says what is wrong and where
 */
record Refusal(ReasonCode reasonCode, String reason) {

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
            return new Refusal(ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, "$.stages: " + warning);
        }
        String unknown = "unknown entity '" + ids.get(0) + "'";
        return new Refusal(
                ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                Geofence.Resolved.ofCanonical(descriptor).isPresent()
                        ? "geofence: " + unknown
                        : "$.stages: " + unknown + ", or it has no geometry");
    }
}
