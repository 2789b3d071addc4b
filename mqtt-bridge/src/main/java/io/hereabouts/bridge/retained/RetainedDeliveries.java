package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.neighborhood.MembershipCache;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.MoveListener;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.index.Matches;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.RetainedHeader;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The retained messages of an ordinary edge, without their I/O. Each delivery changes the {@link RetainedView} here,
 * before the dispatcher passes it to the subscribers. Confined to the edge loop.
 */
final class RetainedDeliveries implements RetainedSource, DeliveryInterceptor {
    private final EdgeId edge;
    private final RetainedView<RetainedMessage> view = new RetainedView<>();
    private final RetainedTable table;
    private final Predicate<SourcePosition> wasRoutedAtStart;
    private final SubscriptionTable subscriptions;
    private final ClientTable clients;
    private final RetainedSenders senders;
    private final RetainedOrder order;
    private final RetainedNeighborhoods neighborhoods;
    private final RetainedSubscribes subscribes;
    private final RetainedMoves moves;

    /**
     * What the edge knows of the past when it starts.
     *
     * @param delivered the publications whose deliveries precede the edge's checkpoint
     * @param wasRouted tests whether the routers had committed a publication before the edge opened its deliveries
     */
    record Start(Watermarks delivered, Predicate<SourcePosition> wasRouted) {}

    /** @param searcher runs the searches that would take too long for the edge loop */
    RetainedDeliveries(
            RetainedTable table,
            RetainedKafka kafka,
            Start start,
            Interests interests,
            SubscriptionTable subscriptions,
            ClientTable clients,
            Outboxes outboxes,
            FanOut fanOut,
            CpuQuotas cpu,
            Executor loop,
            Executor searcher,
            InstantSource clock,
            InstantSource monotonic) {
        this.edge = interests.edge();
        this.table = table;
        this.wasRoutedAtStart = start.wasRouted();
        this.subscriptions = subscriptions;
        this.clients = clients;
        var copies = new RecentCopies(clients, Routed::position, monotonic);
        this.senders = new RetainedSenders(subscriptions, outboxes, fanOut, copies, loop, clock, this::find);
        this.order = new RetainedOrder(view, kafka, start.delivered(), monotonic, loop, this::sendUndelivered);
        this.neighborhoods = new RetainedNeighborhoods(view, kafka, interests, subscriptions, senders, loop);
        this.subscribes = new RetainedSubscribes(
                view, order, kafka, neighborhoods, senders, subscriptions, clients, loop, searcher, monotonic);
        this.moves = new RetainedMoves(view.byPlace(), subscriptions, clients, senders, cpu, loop, searcher);
    }

    private CompletableFuture<List<RetainedMessage>> find(
            Subscription subscription, @Nullable List<RetainedKey> among) {
        return subscribes.find(subscription, among);
    }

    RetainedView<RetainedMessage> view() {
        return view;
    }

    List<DeliveryInterceptor> interceptors() {
        return List.of(this, senders.copies());
    }

    /** Handles a record of the Kafka topic {@code retained} while the edge starts. */
    void loaded(RetainedOrder.Stored stored) {
        order.stored(stored, wasRoutedAtStart.test(stored.position()));
    }

    /** Handles a record of the Kafka topic {@code retained} after the start. */
    void stored(RetainedOrder.Stored stored) {
        order.stored(stored, /* isRouted= */ false);
    }

    void membersChanged(MembershipCache.Change change) {
        neighborhoods.changed(change);
    }

    /** Must be called at each {@link EdgeLoop#TICK}. */
    void tick() {
        order.tick();
        subscribes.tick();
        moves.searchWaiting();
        senders.flush();
    }

    /** Must be called at each {@link EdgeLoop#SWEEP}. */
    void sweep() {
        neighborhoods.sweep();
    }

    @Override
    public CompletableFuture<Matches> lookUp(List<Subscription> granted) {
        return subscribes.lookUp(granted);
    }

    @Override
    public void restored(String client) {
        subscriptions.ofClient(client).forEach(neighborhoods::subscribed);
        senders.restore(client);
    }

    @Override
    public MoveListener moves() {
        return moves;
    }

    @Override
    public @Nullable Predicate<Subscription> restrict(Routed routed, long now) {
        return mayBeOwed(routed) ? subscription -> !subscribes.isOwed(subscription, routed.position()) : null;
    }

    private boolean mayBeOwed(Routed routed) {
        return subscribes.hasEarly()
                && isRetained(routed)
                && routed.message().publication().getPayload().hasRemaining();
    }

    private static boolean isRetained(Routed routed) {
        return routed.message().publication().getRetain()
                && routed.delivery().getHandles().contains(RetainedHeader.HANDLE);
    }

    @Override
    public List<Long> intercept(Routed routed, List<Long> routedHandles, boolean isLive, long now) {
        boolean isRetained = isRetained(routed);
        List<Long> handles = routedHandles;
        if (isRetained) {
            handles = new ArrayList<>(routedHandles);
            handles.remove((Long) RetainedHeader.HANDLE);
            neighborhoods.startFollowing();
            neighborhoods.addEntered(routed, handles);
            if (isLive || !isLoaded(routed)) {
                order.delivered(routed);
            }
        }
        if (isLive) {
            neighborhoods.delivered(routed.message(), handles, isRetained);
        }
        if (mayBeOwed(routed)) {
            senders.offerToMatching(
                    new DeliveredRetained(routed), handles, each -> subscribes.isOwed(each, routed.position()));
        }
        order.passed(routed.delivery());
        return handles;
    }

    /**
     * Returns whether the start has loaded a delivery from before the start, or a later message of its key. A record
     * can be missing only if this edge has crashed before it could write it.
     */
    private boolean isLoaded(Routed routed) {
        RetainedVersion stored = table.version(DeliveredRetained.keyOf(routed.message()));
        boolean mayLackRecord = stored == null
                ? routed.message().publication().getEdge().equals(edge.value())
                        || view.byTopic().get(DeliveredRetained.keyOf(routed.message())) != null
                : stored.position().isBefore(routed.position());
        return wasRoutedAtStart.test(routed.position()) && !mayLackRecord;
    }

    /** Sends a message that was routed before routers knew this edge. A restored session has it from its old edge. */
    private void sendUndelivered(RetainedMessage message) {
        neighborhoods.startFollowing();
        List<Long> handles = new ArrayList<>(List.of(NeighborhoodId.EVERYWHERE.handle()));
        neighborhoods.handlesOf(message.key().entity()).forEach(handles::add);
        Location at = message.location();
        if (at != null) {
            long[] regions = new long[Region.MAX_PER_LOCATION];
            Arrays.stream(regions, 0, Region.handlesAt(at.lon(), at.lat(), regions))
                    .forEach(handles::add);
        }
        senders.offerToMatching(
                message, handles, each -> !clients.of(each.client()).isCatchingUp());
    }
}
