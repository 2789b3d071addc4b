package io.hereabouts.edgeapi;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A subscription of an MQTT client, as the HTTP API returns it.
 *
 * @param name the {@code neighborhood-id} or {@code geofence-id} of the subscription; null for a plain subscription
 * @param properties the constraint of the subscription as user properties, without the configured prefix of their names
 * @param waitingFor a description of what must happen before the subscription becomes active; null if it is active
 */
public record SubscriptionInfo(
        String client,
        String topicFilter,
        int qos,
        @Nullable String name,
        Map<String, String> properties,
        boolean active,
        @Nullable String waitingFor) {}
