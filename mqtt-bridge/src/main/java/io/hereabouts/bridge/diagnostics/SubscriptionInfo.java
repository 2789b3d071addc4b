package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.subscription.Subscription;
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
        @Nullable String waitingFor) {

    static SubscriptionInfo of(ClientReport.Served served) {
        Subscription of = served.subscription();
        boolean waits = of.isRouted() && !served.waitingFor().equals("nothing");
        String waitingFor = of.constraint().isSuspended()
                ? "it is suspended after a change of devices.file"
                : waits ? served.waitingFor() : null;
        return new SubscriptionInfo(
                of.client(),
                of.subscribed().text(),
                of.options().qos(),
                of.name().orElse(null),
                of.constraint().properties(),
                waitingFor == null,
                waitingFor);
    }
}
