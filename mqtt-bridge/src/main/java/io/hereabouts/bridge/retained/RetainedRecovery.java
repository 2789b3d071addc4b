package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.retained.RetainedGap.Bounds;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.subscription.MoveListener;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.StoredRetainedGap;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Carries the unfinished search for a session's retained messages to the edge that restores the session.
 *
 * <p>After a SUBSCRIBE, a move or an entity's entry into a neighborhood, an edge has {@linkplain RetainedCandidate
 * candidates} that exist only in its memory. Each stored session therefore has the edge's {@link RetainedCheckpoint},
 * and the publications that the session may not have got live. The next edge makes candidates of the records in this
 * {@link RetainedGap}. The gap is normally empty; in doubt, the client gets the current message again.
 *
 * <p>A gap is stored only with the cursor, which a prompt or idle session rarely writes. A gap is therefore void if its
 * edge has served the session for a further grace period. It would otherwise include all that the session got since.
 *
 * <p>Confined to the edge loop.
 */
final class RetainedRecovery implements MoveListener, DeliveryInterceptor {

    /** The time beyond the grace period for which a gap is stored, in case the edge lags behind Kafka. */
    private static final long LAG_MILLIS = 60_000;

    /** The state of a client that has recently subscribed or moved, or has been restored. */
    private static final class Recent {
        /** See {@link Bounds#published}. */
        @Nullable
        Watermarks published = new Watermarks();

        /** The records that the first SUBSCRIBE has searched. The checkpoint can be older for other clients' sake. */
        Watermarks searched = new Watermarks();

        boolean hasMoved;
        int unroutedMoves;
        long changedAt;

        /** The requests whose messages are sent as candidates, until a checkpoint includes them. */
        final List<RetainedRequest> unfinished = new ArrayList<>(0);

        /** The gap from the previous edge, until a checkpoint includes its search. */
        @Nullable
        Bounds restored;

        void mayLack(@Nullable Watermarks upTo) {
            if (upTo == null) {
                published = null;
            } else if (published != null) {
                published.advanceOffsets(upTo);
            }
        }
    }

    private final SubscriptionTable subscriptions;
    private final ClientTable clients;
    private final Outboxes outboxes;
    private final RetainedDeliveries deliveries;
    private final RetainedMoves moves;
    private final InstantSource monotonic;
    private final long graceMillis;
    private final Map<String, Recent> recent = new HashMap<>();
    private final Watermarks dispatched = new Watermarks();

    /** The restored sessions whose search waits for their catch-up, because older versions must not follow. */
    private final Set<String> catchingUp = new LinkedHashSet<>();

    private RetainedCheckpoint checkpoint = RetainedCheckpoint.NONE;

    RetainedRecovery(
            SubscriptionTable subscriptions,
            ClientTable clients,
            Outboxes outboxes,
            RetainedDeliveries deliveries,
            RetainedMoves moves,
            InstantSource monotonic,
            long graceMillis) {
        this.subscriptions = subscriptions;
        this.clients = clients;
        this.outboxes = outboxes;
        this.deliveries = deliveries;
        this.moves = moves;
        this.monotonic = monotonic;
        this.graceMillis = graceMillis;
    }

    /** Finds the retained messages for the subscriptions of one SUBSCRIBE; see {@link RetainedSource#lookUp}. */
    CompletableFuture<RetainedSource.Matches> lookUp(List<Subscription> granted) {
        return deliveries.lookUp(granted, (request, isComplete) -> {
            boolean isFirst = !recent.containsKey(request.subscription.client());
            Recent state = changed(request.subscription.client());
            if (isFirst && isComplete) {
                state.searched = request.searchedRecords;
            }
            state.mayLack(dispatched);
            state.mayLack(isComplete ? request.publicationEnds : null);
            if (!isComplete) {
                state.unfinished.add(request);
            }
        });
    }

    private Recent changed(String client) {
        Recent state = recent.computeIfAbsent(client, first -> new Recent());
        state.changedAt = monotonic.millis();
        return state;
    }

    @Override
    public boolean wantsEveryMove() {
        return moves.wantsEveryMove();
    }

    @Override
    public CompletableFuture<Boolean> clientMoved(
            String client, @Nullable Location from, CompletableFuture<Void> routed) {
        if (!subscriptions.isSubscriber(client)
                || Objects.equals(from, subscriptions.locations().of(client))) {
            return moves.clientMoved(client, from, routed);
        }
        Recent state = changed(client);
        state.mayLack(dispatched);
        state.mayLack(outboxes.passedBy(client));
        if (routed.isDone()) {
            return moves.clientMoved(client, from, routed);
        }
        // Until the routers have the new region, they skip publications that this edge never learns of.
        state.hasMoved = true;
        state.unroutedMoves++;
        return moves.clientMoved(client, from, routed.whenComplete((done, failure) -> state.unroutedMoves--));
    }

    @Override
    public void entityMoved(Subscription follower, @Nullable Area from, CompletableFuture<Void> routed) {
        moves.entityMoved(follower, from, routed);
    }

    @Override
    public List<Long> intercept(Routed routed, List<Long> handles, boolean isLive, long now) {
        dispatched.advance(routed.position());
        return handles;
    }

    /** Must be called after the candidates that the checkpoint includes have been offered. */
    void reached(RetainedCheckpoint next) {
        checkpoint = next;
    }

    @Override
    public @Nullable StoredRetainedGap retainedGap(String client) {
        Recent state = recent.get(client);
        boolean canMiss = state != null || subscriptions.locations().of(client) != null;
        boolean hasEntry = false;
        for (Subscription each : subscriptions.ofClient(client)) {
            canMiss |= each.neighborhood().hasMembers() || followsEntity(each);
            hasEntry |= checkpoint.entered().contains(each.neighborhood());
        }
        if (!canMiss || !subscriptions.isSubscriber(client)) {
            return null;
        }
        state = Objects.requireNonNullElseGet(state, Recent::new);
        removeFinished(client, state);
        Watermarks records =
                hasEntry ? checkpoint.records() : checkpoint.records().merged(state.searched);
        Watermarks slices = checkpoint.slices();
        if (state.unfinished.stream().anyMatch(request -> request.gap == null)) {
            records = new Watermarks();
        }
        if (state.restored != null) {
            records = records.lowest(state.restored.records());
            slices = slices.lowest(state.restored.slices());
        }
        return new StoredRetainedGap(
                records.toList(),
                slices.toList(),
                hasEntry || state.published == null ? null : state.published.toList(),
                state.hasMoved,
                state.unroutedMoves > 0 || moves.hasUnsearchedMoves(client));
    }

    private static boolean followsEntity(Subscription subscription) {
        return subscription.constraint().geofence() instanceof Geofence.AroundEntity;
    }

    private void removeFinished(String client, Recent state) {
        if (state.unfinished.stream().anyMatch(request -> request.gap != null && request.gap.hasEntries())) {
            // The record of an entity that has entered before the restore may still be on its way.
            state.mayLack(null);
        }
        state.unfinished.removeIf(request -> request.searchNumber <= checkpoint.searches());
        if (state.unfinished.isEmpty() && !catchingUp.contains(client)) {
            state.restored = null;
        }
    }

    @Override
    public void restored(String client) {
        moves.restored(client);
        StoredRetainedGap stored = outboxes.takeRetainedGap(client, graceMillis);
        if (stored == null) {
            return;
        }
        Watermarks published = stored.getPublished() == null ? null : Watermarks.of(stored.getPublished());
        Recent state = changed(client);
        state.restored = new Bounds(
                Watermarks.of(stored.getRecords()), Watermarks.of(stored.getSlices()), published, stored.getHasMoved());
        state.mayLack(published);
        state.hasMoved = stored.getHasMoved();
        catchingUp.add(client);
        subscriptions.ofClient(client).forEach(deliveries::suspendCandidates);
        if (stored.getHasUnsearchedMoves()) {
            recovered(client);
        }
    }

    /** The client may have made a move that was not searched, or that is not stored. */
    @Override
    public void recovered(String client) {
        moves.recovered(client);
        if (subscriptions.locations().of(client) != null) {
            changed(client).hasMoved = true;
        }
    }

    @Override
    public void removed(String client) {
        moves.removed(client);
        recent.remove(client);
        catchingUp.remove(client);
    }

    /** Begins the searches of the sessions that have caught up. Must be called at each tick. */
    void searchRestored() {
        for (var waiting = catchingUp.iterator(); waiting.hasNext(); ) {
            String client = waiting.next();
            if (!clients.of(client).isCatchingUp()) {
                waiting.remove();
                search(client, changed(client));
            }
        }
    }

    private void search(String client, Recent state) {
        Bounds stored = Objects.requireNonNull(state.restored);
        Location location = subscriptions.locations().of(client);
        List<RetainedRequest> requests = new ArrayList<>();
        for (Subscription each : subscriptions.ofClient(client)) {
            if (RetainedSenders.wantsRetained(each, /* replaced= */ null)) {
                var bounds = new Bounds(
                        stored.records(), stored.slices(), stored.published(), state.hasMoved || followsEntity(each));
                var gap = new RetainedGap(bounds, Move.isAround(each), location, subscriptions.areaOf(each));
                requests.add(new RetainedRequest(each, gap));
            }
        }
        state.unfinished.addAll(requests);
        deliveries.searchGaps(requests);
    }

    /** Forgets the clients that can no longer miss a message because of their last SUBSCRIBE or move. */
    void sweep() {
        long before = monotonic.millis() - graceMillis - LAG_MILLIS;
        recent.forEach(this::removeFinished);
        recent.values()
                .removeIf(state -> state.changedAt < before && state.unfinished.isEmpty() && state.restored == null);
    }
}
