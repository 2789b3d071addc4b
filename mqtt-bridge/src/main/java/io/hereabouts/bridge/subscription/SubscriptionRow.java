package io.hereabouts.bridge.subscription;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;

/** A subscription as the Kafka topic {@code subscriptions} has it. Stateless. */
final class SubscriptionRow {

    private SubscriptionRow() {}

    static byte[] key(EdgeId edge, Subscription.Key key) {
        return Keys.subscription(
                edge, key.client(), key.filter().text(), key.name().orElse(""));
    }

    static byte[] value(EdgeId edge, Subscription s) {
        Subscription.Options o = s.options();
        return Framing.encode(new io.hereabouts.schemas.avro.Subscription(
                edge.value(),
                s.client(),
                s.filter().text(),
                s.name().orElse(""),
                s.neighborhood().value(),
                s.constraint().canonicalText(),
                o.qos(),
                o.noLocal(),
                o.retainAsPublished(),
                o.retainHandling(),
                o.identifier()));
    }

    /** @throws UndecodableException if that is no subscription */
    static Subscription read(byte[] value) throws UndecodableException {
        io.hereabouts.schemas.avro.Subscription row =
                Framing.decode(value, io.hereabouts.schemas.avro.Subscription.class);
        Subscription.Options options = new Subscription.Options(
                row.getQos(),
                row.getNoLocal(),
                row.getRetainAsPublished(),
                row.getRetainHandling(),
                row.getSubscriptionIdentifier());
        try {
            SubscribedFilter filter = SubscribedFilter.parse(row.getTopicFilter());
            Constraint constraint = row.getNeighborhoodId().isEmpty()
                    ? Constraint.NONE
                    : new Constraint.Neighborhood(
                            row.getNeighborhoodId(), NeighborhoodId.of(row.getNeighborhood()), row.getDescriptor());
            return new Subscription(row.getClient(), filter.topicFilter(), filter.share(), constraint, options);
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("subscription: " + e.getMessage());
        }
    }
}
