package io.hereabouts.bridge.subscription;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;

/** Creates subscriptions for tests. */
final class SampleSubscriptions {

    private SampleSubscriptions() {}

    /**
     * Returns a neighborhood subscription at QoS 1.
     *
     * @param neighborhood one hexadecimal digit, which is repeated to form the neighborhood id
     */
    static Subscription wanted(String client, String filter, String id, String neighborhood) {
        return new Subscription(
                client,
                TopicFilter.parse(filter),
                ShareName.NONE,
                Constraint.of(id, NeighborhoodId.of(neighborhood.repeat(32)), "{}"),
                new Subscription.Options(1, false, false, 0, null));
    }

    static Subscription plain(String client, String filter) {
        return Subscription.plain(
                client, SubscribedFilter.parse(filter), new Subscription.Options(1, false, false, 0, null));
    }

    static Subscription shared(String client, String share, String id) {
        Subscription own = wanted(client, "a/#", id, "a");
        return new Subscription(client, own.topicFilter(), new ShareName(share), own.constraint(), own.options());
    }
}
