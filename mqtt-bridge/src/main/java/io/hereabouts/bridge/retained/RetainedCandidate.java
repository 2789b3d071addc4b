package io.hereabouts.bridge.retained;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * A retained message that some existing subscriptions may have missed, together with these subscriptions.
 * {@link RetainedDeliveries} sends the message to each of them that has not received it live.
 *
 * @param requests the requests of recent subscriptions whose initial snapshot did not contain the message
 * @param neighborhoods the neighborhoods that the message's entity has entered. Each value is the highest
 *     {@link RetainedRequest#searchNumber} at the time of the entry. A subscription with a higher number has found the
 *     message in its own search.
 * @param replaced the earlier versions with a geofence that the subscriptions may have. A subscription that such a
 *     version reaches, but not the message, gets an empty message.
 */
record RetainedCandidate(
        Retained retained,
        Set<RetainedRequest> requests,
        Map<NeighborhoodId, Long> neighborhoods,
        Set<Retained> replaced) {

    RetainedCandidate(Retained retained, Set<RetainedRequest> requests, Map<NeighborhoodId, Long> neighborhoods) {
        this(retained, requests, neighborhoods, new LinkedHashSet<>());
    }
}
