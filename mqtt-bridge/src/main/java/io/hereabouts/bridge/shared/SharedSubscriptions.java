package io.hereabouts.bridge.shared;

import io.hereabouts.bridge.delivery.BackpressureBudget;
import io.hereabouts.bridge.delivery.Deliveries;
import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.OutboundPublish;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.subscription.SubscriptionStore;
import io.hereabouts.schemas.mqtt.DropReason;
import java.time.Duration;
import java.util.List;

/**
 * Reroutes publications for shared subscriptions that this edge cannot serve. An edge whose sessions end with it
 * drains first: its clients leave their groups, and what is still routed here is rerouted. Routers do not say when they
 * have noticed, so the drain ends when nothing has come for a while. Owned by the edge's thread once constructed.
 */
public final class SharedSubscriptions implements DeliveryInterceptor, Deliveries.Reassigner {

    private static final Duration QUIET = Duration.ofSeconds(1);
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(5);

    private final EdgeRuntime runtime;
    private final SubscriptionStore store;
    private final SharedSubscriptionDispatcher dispatcher;
    private long busyAt;

    public SharedSubscriptions(
            EdgeRuntime runtime,
            SessionTable sessions,
            SubscriptionStore store,
            PublicationWriter publications,
            BackpressureBudget budget) {
        RerouteWriter writer = new RerouteWriter(publications::reroute, runtime.loop());
        this.runtime = runtime;
        this.store = store;
        this.dispatcher = new SharedSubscriptionDispatcher(
                runtime.config().persistsSessions() ? runtime.now() : 0,
                store.subscriptions(),
                sessions::isConnected,
                writer,
                budget,
                runtime.metrics());
        runtime.every(EdgeRuntime.TICK, writer::tick);
        if (!runtime.config().persistsSessions()) {
            runtime.beforeClose(this::drain);
        }
    }

    @Override
    public List<Long> intercept(Routed routed, List<Long> handles, long now) {
        return dispatcher.dispatch(routed, handles, now);
    }

    @Override
    public List<OutboundPublish> reassign(OutboundPublish message, DropReason reason, long now) {
        return dispatcher.reassign(message, reason, now);
    }

    private void drain() {
        // once fenced, another process gets what is routed here
        if (!runtime.isFenced() && runtime.loop().submit(this::leaveGroups).join()) {
            var unused = runtime.await(this::isQuiet, DRAIN_TIMEOUT);
        }
    }

    private boolean leaveGroups() {
        busyAt = runtime.now();
        return !store.subscriptions().leaveGroups().isEmpty();
    }

    private boolean isQuiet() {
        busyAt = Math.max(busyAt, store.isFlushed() ? dispatcher.reroutedAt() : runtime.now());
        return runtime.now() - busyAt >= QUIET.toMillis();
    }
}
