package io.hereabouts.cluster.session;

import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;
import java.util.Optional;

/** Encodes and decodes subscriptions for the Kafka topic {@code sessions}. Stateless. */
public final class SubscriptionCodec {

    private SubscriptionCodec() {}

    /**
     * Returns the {@linkplain SessionKey#part last component} of the key under which the subscription is stored in the
     * Kafka topic {@code sessions}.
     */
    public static String part(Subscription.Key subscription) {
        return SessionKey.SUBSCRIPTION_PREFIX + subscription.filter().text() + "\0"
                + subscription.name().orElse("");
    }

    public static byte[] encode(Subscription subscription) {
        Subscription.Options options = subscription.options();
        Constraint constraint = subscription.constraint();
        return Framing.encode(new StoredSubscription(
                subscription.filter().text(),
                subscription.name().orElse(""),
                subscription.neighborhood().value(),
                constraint.resolvedDescriptor(),
                constraint instanceof Constraint.Named named ? named.id().kind() : NameKind.NEIGHBORHOOD_ID,
                constraint.geofence() == null ? "" : GeofenceCodec.write(constraint.geofence()),
                constraint.contentFilter() == null
                        ? ""
                        : constraint.contentFilter().expression(),
                constraint.detection() == null ? "" : constraint.detection().canonicalText(),
                options.qos(),
                options.noLocal(),
                options.retainAsPublished(),
                options.retainHandling(),
                options.identifier()));
    }

    /** Returns the subscriptions that are stored under a claim. Skips those that are invalid. */
    public static List<Subscription> decode(StoredClaim session) {
        return session.parts(SessionKey.SUBSCRIPTION_PREFIX, StoredSubscription.class).stream()
                .flatMap(stored -> decode(session.client(), stored).stream())
                .toList();
    }

    /** Parses a stored subscription like {@link #parse}, but returns empty if the subscription is invalid. */
    public static Optional<Subscription> decode(String client, StoredSubscription stored) {
        try {
            return Optional.of(parse(client, stored));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /**
     * Parses a stored subscription. The limits of a SUBSCRIBE are checked again, because an earlier release with wider
     * limits may have stored the subscription.
     *
     * @throws IllegalArgumentException if the subscription is invalid or exceeds a limit
     */
    public static Subscription parse(String client, StoredSubscription stored) {
        SubscribedFilter filter = SubscribedFilter.parse(stored.getTopicFilter());
        if (filter.topicFilter().levels() > TopicFilter.MAX_LEVELS) {
            throw new IllegalArgumentException("topic filter has more than " + TopicFilter.MAX_LEVELS + " levels");
        }
        Constraint constraint = stored.getNeighborhoodId().isEmpty()
                ? new Constraint.Plain()
                : Constraint.of(
                        new Constraint.Name(stored.getNeighborhoodId(), stored.getNameKind()),
                        NeighborhoodId.of(stored.getNeighborhood()),
                        stored.getDescriptor(),
                        stored.getGeofence().isEmpty() ? null : GeofenceCodec.read(stored.getGeofence()),
                        stored.getContentFilter().isEmpty() ? null : ContentFilter.ofStored(stored.getContentFilter()),
                        stored.getDetection().isEmpty() ? null : Detection.ofCanonical(stored.getDetection()));
        Subscription.Options options = new Subscription.Options(
                stored.getQos(),
                stored.getNoLocal(),
                stored.getRetainAsPublished(),
                stored.getRetainHandling(),
                stored.getSubscriptionIdentifier());
        return new Subscription(client, filter.topicFilter(), filter.share(), constraint, options);
    }
}
