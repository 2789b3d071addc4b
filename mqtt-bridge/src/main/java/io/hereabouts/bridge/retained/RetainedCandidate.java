package io.hereabouts.bridge.retained;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.Map;
import java.util.Set;

/**
 * A retained message that subscriptions may lack although they are already served. {@link RetainedDeliveries} decides
 * whether they have received it live.
 *
 * @param requests of recent subscriptions whose snapshot did not contain the message
 * @param neighborhoods the neighborhoods that the entity has entered, each with the last {@link
 *     RetainedRequest#searchNumber} at that time. Later searches find the entity themselves.
 */
record RetainedCandidate(Retained retained, Set<RetainedRequest> requests, Map<NeighborhoodId, Long> neighborhoods) {}
