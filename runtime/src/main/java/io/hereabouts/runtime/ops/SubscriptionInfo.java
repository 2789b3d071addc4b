package io.hereabouts.runtime.ops;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A subscription, as the HTTP API shows it.
 *
 * @param name its neighborhood-id or geofence-id; null for a plain one
 * @param properties what it demands, as user properties without their prefix
 * @param waitingFor what has to happen before it is active, in words; null if it is
 */
public record SubscriptionInfo(
        String client,
        String topicFilter,
        int qos,
        @Nullable String name,
        Map<String, String> properties,
        boolean active,
        @Nullable String waitingFor) {}
