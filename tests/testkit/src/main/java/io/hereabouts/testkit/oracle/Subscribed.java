package io.hereabouts.testkit.oracle;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import org.jspecify.annotations.Nullable;

/**
 * An active subscription, as input for the {@link Oracle}.
 *
 * @param client the client id of the subscriber
 * @param topicFilter the topic filter, without a {@code $share} prefix
 * @param neighborhoodId the {@code neighborhood-id} that delivered messages carry; empty for a plain subscription
 * @param descriptor null if the subscription has no neighborhood
 * @param noLocal MQTT's option No Local: the client does not receive its own publications
 * @param qos the maximum QoS: 0, 1 or 2
 * @param geofence the area in which a publication's location must be; null for anywhere
 */
public record Subscribed(
        String client,
        String topicFilter,
        String neighborhoodId,
        @Nullable NeighborhoodDescriptor descriptor,
        boolean noLocal,
        int qos,
        @Nullable Circle geofence) {

    /** Creates a subscription without a geofence. */
    public Subscribed(
            String client,
            String topicFilter,
            String neighborhoodId,
            @Nullable NeighborhoodDescriptor descriptor,
            boolean noLocal,
            int qos) {
        this(client, topicFilter, neighborhoodId, descriptor, noLocal, qos, null);
    }

    public Subscribed {
        if (neighborhoodId.isEmpty() != (descriptor == null && geofence == null)) {
            throw new IllegalArgumentException("neighborhood-id and descriptor belong together: " + neighborhoodId);
        }
    }

    public static Subscribed plain(String client, String topicFilter, int qos) {
        return new Subscribed(client, topicFilter, "", null, false, qos);
    }

    /** Returns a subscription to a neighborhood, with a {@code neighborhood-id} that the client has chosen. */
    public static Subscribed neighborhood(
            String client, String topicFilter, String neighborhoodId, NeighborhoodDescriptor descriptor, int qos) {
        return new Subscribed(client, topicFilter, neighborhoodId, descriptor, false, qos);
    }

    /**
     * Returns a subscription with a geofence and without a descriptor. The {@code id} is its {@code neighborhood-id}.
     */
    public static Subscribed fenced(String client, String topicFilter, String id, Circle geofence, int qos) {
        return new Subscribed(client, topicFilter, id, null, false, qos, geofence);
    }
}
