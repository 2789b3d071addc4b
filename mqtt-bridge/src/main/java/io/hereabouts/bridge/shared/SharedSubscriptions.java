package io.hereabouts.bridge.shared;

import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.subscription.InterestWriter;
import io.hereabouts.bridge.subscription.KnownGroups;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Finds another receiver for a publication of a shared subscription if no member at this edge can receive it. A router
 * may choose this edge after the last member has left, or while all members are offline. The publication is then
 * rerouted through Kafka to another edge of the group. When a member's session ends, its unacknowledged copies are
 * passed to another member at this edge, or are rerouted. Performs no I/O. Confined to the edge loop.
 */
public final class SharedSubscriptions implements DeliveryInterceptor, Outboxes.Reassigner {

    /**
     * The time after a restart during which publications are queued for offline members and not rerouted, because these
     * members are probably reconnecting.
     */
    private static final long RECONNECT_MILLIS = 30_000;

    private final Subscriptions subscriptions;
    private final KnownGroups groups;
    private final FanOut fanOut;
    private final EdgeMetrics metrics;
    private final Rerouter rerouter;
    private final GroupFailovers failovers;
    private final long reconnectedAt;

    SharedSubscriptions(
            Subscriptions subscriptions,
            KnownGroups groups,
            FanOut fanOut,
            EdgeMetrics metrics,
            Rerouter rerouter,
            GroupFailovers failovers,
            long reconnectedAt) {
        this.subscriptions = subscriptions;
        this.groups = groups;
        this.fanOut = fanOut;
        this.metrics = metrics;
        this.rerouter = rerouter;
        this.failovers = failovers;
        this.reconnectedAt = reconnectedAt;
    }

    /**
     * Creates the shared subscriptions of an ordinary edge, and registers their timers and their {@link SharedDrain}.
     */
    public static SharedSubscriptions start(
            EdgeLifecycle lifecycle,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Peers peers,
            FanOut fanOut,
            Subscriptions subscriptions,
            KnownGroups groups,
            InterestWriter interests,
            PublicationWriter publications,
            DeliveryLog logs) {
        Rerouter rerouter = new Rerouter(new RerouteWriter(publications::reroute, loop), metrics);
        GroupFailovers failovers = new GroupFailovers(peers, groups, logs, rerouter, loop.clock());
        boolean restarted = peers.checkpoint(peers.self().value()).isPresent();
        loop.every(EdgeLoop.TICK, () -> rerouter.tick(loop.now()));
        loop.every(EdgeLoop.TICK, failovers::tick);
        lifecycle.beforeClose(
                new SharedDrain(lifecycle.fencing(), loop, groups, interests::isFlushed, rerouter)::await);
        return new SharedSubscriptions(
                subscriptions,
                groups,
                fanOut,
                metrics,
                rerouter,
                failovers,
                restarted ? loop.now() + RECONNECT_MILLIS : 0);
    }

    /**
     * Creates the shared subscriptions of a field edge. A field edge cannot reroute, so it drops a publication that no
     * local member can receive.
     */
    public static SharedSubscriptions local(
            EdgeLoop loop,
            EdgeMetrics metrics,
            Peers peers,
            FanOut fanOut,
            Subscriptions subscriptions,
            KnownGroups groups,
            DeliveryLog logs) {
        RerouteWriter.Sink nowhere =
                (qos, key, publication, header) -> CompletableFuture.failedFuture(new UnsupportedOperationException());
        Rerouter rerouter = new Rerouter(new RerouteWriter(nowhere, loop), metrics);
        GroupFailovers none = new GroupFailovers(peers, groups, logs, rerouter, loop.clock());
        return new SharedSubscriptions(subscriptions, groups, fanOut, metrics, rerouter, none, Long.MAX_VALUE);
    }

    /**
     * Reroutes a delivery for each of its groups that has no member at this edge, and returns the handles that remain
     * to be delivered here. A publication that has not been rerouted before is also rerouted if all local members of
     * the group are offline.
     */
    @Override
    public List<Long> intercept(Routed routed, List<Long> handles, boolean live, long now) {
        if (groups.isEmpty() || routed.message().isRefresh()) {
            return handles;
        }
        EdgeId edge = subscriptions.edge();
        List<Long> here = new ArrayList<>(handles.size());
        for (long handle : handles) {
            Group group = groups.get(handle);
            if (group != null && routed.ref().offset() < failovers.reroutedUpTo(edge.value(), handle)) {
                continue;
            }
            if (group == null || isServedHere(handle, routed.message(), now)) {
                here.add(handle);
            } else {
                var _ = rerouter.reroute(
                        group.interestOf(edge), routed.message(), routed.ref().offset(), now);
            }
        }
        return here;
    }

    @Override
    public void possibleLoss() {
        failovers.forgetProgress();
    }

    private boolean isServedHere(long handle, Message message, long now) {
        // A message with a geofence is rerouted to each edge only once and would not come back, so it is queued here
        // even for an offline member.
        boolean stays = message.hops() > 0 || now < reconnectedAt || message.geofence() != null;
        return hasMember(handle, message, !stays);
    }

    /**
     * Returns whether the group has a member at this edge that can receive the message. The group's own geofence and
     * content filter are not tested: they are the same for all members, so rerouting would not change the result.
     *
     * @param connected whether only connected members count
     */
    private boolean hasMember(long handle, Message message, boolean connected) {
        return subscriptions
                .table()
                .anyMatch(
                        handle,
                        member -> (!connected || fanOut.isConnected(member.client()))
                                && fanOut.isInside(member.client(), message)
                                && subscriptions.isAreaKnown(member));
    }

    @Override
    public CompletableFuture<Void> reassign(Recipient left, Message message, Consumer<Recipient> here, long now) {
        Group group = Objects.requireNonNull(left.group());
        if (!hasMember(group.handle(), message, message.geofence() == null && now >= reconnectedAt)) {
            return rerouter.reroute(group.interestOf(subscriptions.edge()), message, Rerouter.NO_OFFSET, now);
        }
        metrics.rerouted("member");
        fanOut.expand(List.of(group.handle()), message).forEach(here);
        return CompletableFuture.completedFuture(null);
    }

    /** Returns a future that completes when few enough reroutes are pending for the edge to read more deliveries. */
    public CompletableFuture<Void> capacity() {
        return rerouter.capacity();
    }

    /** Returns the lowest offset of the edge's deliveries that is being rerouted; {@link Long#MAX_VALUE} if none is. */
    public long lowestRerouting() {
        return rerouter.lowestPending();
    }

    /** Adds the edge's groups and the progress of its {@link GroupFailovers} to the edge's checkpoint. */
    public void describe(EdgeCheckpoint.Builder checkpoint) {
        checkpoint.setGroups(List.copyOf(groups.joined())).setFailovers(failovers.progress());
    }
}
