package io.hereabouts.testkit.oracle;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import org.jspecify.annotations.Nullable;

/**
 * A subscription that is active.
 *
 * @param client client id
 * @param topicFilter without {@code $share}
 * @param neighborhoodId as the client will see it in what is delivered; empty for a plain subscription
 * @param descriptor null for a plain subscription
 * @param noLocal do not send the client what it published itself
 * @param qos maximum QoS, 0, 1 or 2
 * @param geofence where publications must be
 */
public record Subscribed(
        String client,
        String topicFilter,
        String neighborhoodId,
        @Nullable NeighborhoodDescriptor descriptor,
        boolean noLocal,
        int qos,
        @Nullable Circle geofence) {

    /** One without a geofence. */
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

    /** A plain subscription. */
    public static Subscribed plain(String client, String topicFilter, int qos) {
        return new Subscribed(client, topicFilter, "", null, false, qos);
    }

    /** A neighborhood subscription whose id the client chose. */
    public static Subscribed neighborhood(
            String client, String topicFilter, String neighborhoodId, NeighborhoodDescriptor descriptor, int qos) {
        return new Subscribed(client, topicFilter, neighborhoodId, descriptor, false, qos);
    }

    /** A subscription with a geofence, which the client names by {@code neighborhood-id}. */
    public static Subscribed fenced(String client, String topicFilter, String id, Circle geofence, int qos) {
        return new Subscribed(client, topicFilter, id, null, false, qos, geofence);
    }
}
