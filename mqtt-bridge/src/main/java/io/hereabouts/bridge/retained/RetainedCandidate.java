package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.Map;
import java.util.Set;

/**
 * A retained publication and the subscriptions that may be missing it. Only {@link RetainedDeliveries} knows whether
 * they got it when it was published.
 *
 * @param subscriptions new subscriptions
 * @param neighborhoods those that the entity has come into, each with a number as in {@link RetainedRequest#since}:
 *     only subscriptions that were served by then are meant
 */
record RetainedCandidate(Retained retained, Set<Subscription> subscriptions, Map<NeighborhoodId, Long> neighborhoods) {

    public RetainedCandidate {
        subscriptions = Set.copyOf(subscriptions);
        neighborhoods = Map.copyOf(neighborhoods);
    }
}
