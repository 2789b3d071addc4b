package io.hereabouts.bridge.shared;

import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.subscription.KnownGroups;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.InstantSource;

/**
 * Creates the shared subscriptions of an edge to which all group members are connected. Any rerouting fails the test.
 */
public final class WithoutRerouting {

    private WithoutRerouting() {}

    public static SharedSubscriptions of(
            Peers peers,
            Subscriptions subscriptions,
            KnownGroups groups,
            ClientTable table,
            DeliveryLog logs,
            EdgeMetrics metrics) {
        RerouteWriter.Sink sink = (qos, key, publication, header) -> {
            throw new AssertionError("rerouted " + key);
        };
        Rerouter rerouter = new Rerouter(new RerouteWriter(sink, Runnable::run), metrics);
        GroupFailovers failovers = new GroupFailovers(peers, groups, logs, rerouter, InstantSource.system());
        return new SharedSubscriptions(
                subscriptions,
                groups,
                new FanOut(subscriptions.table(), table, metrics, new CpuQuotas(), UserPropertyNames.DEFAULT),
                metrics,
                rerouter,
                failovers,
                Long.MAX_VALUE);
    }
}
