package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.retained.MoveQueue.Trail;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.bridge.subscription.MoveListener;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends a retained message to a subscription when a move makes the message match. A move is a new location of the
 * client, or of the entity in {@code AROUND (id, meters)}.
 *
 * <p>An ordinary move is searched at once, so the messages are queued before the PUBACK of the move. A search among
 * many messages runs on another thread. Whatever delays a move, the move waits in the {@link MoveQueue} of its client,
 * and each tick tries again. A client has one search at a time, and none while it exceeds its CPU quota. Confined to the
 * edge loop, unless a method says otherwise.
 */
public final class RetainedMoves implements MoveListener {

    /** The longest step that can be the scatter of GPS positions at a border, in meters. */
    private static final double JITTER_METRES = 250;

    /** The limits of the search for one client on the edge loop, which takes about a millisecond at these limits. */
    private static final int MAX_LOOP_MESSAGES = 1_000;

    private static final long MAX_LOOP_STEPS = 100_000;

    /** The limit of a search on the other thread, which is some seconds of work. */
    private static final long MAX_STEPS = 200_000_000;

    /** The CPU time that each move adds to its client's quota. It covers a search among a hundred messages. */
    private static final long NANOS_PER_MOVE = 100_000;

    /** The estimate for a search on the other thread. It exceeds any allowance, so the user's reserve must cover it. */
    private static final long LONG_SEARCH_NANOS = 1_000_000_000;

    private static final long MAX_CACHE_BYTES = 8L << 20;
    private static final int ACCOUNT_BYTES = 200;

    private static final Move.Place NOWHERE = new Move.Place(null, null);

    private static final ClientTable.Abort TOO_COSTLY = new ClientTable.Abort(
            "too_costly",
            ReasonCode.QUOTA_EXCEEDED,
            "the session has ended because a move has to test too many retained messages; use fewer or smaller geofences");

    private record Pending(Move move, Trail trail) {}

    /** The messages that a search has found for the trail of a subscription. */
    private record Found(Move move, Trail trail, List<RetainedMessage> messages) {}

    private record Account(String client, @Nullable String user) {}

    private final RetainedPlaces places;
    private final SubscriptionTable subscriptions;
    private final ClientTable clients;
    private final RetainedSenders senders;
    private final LiveVersions versions;
    private final CpuQuotas cpu;
    private final Executor loop;
    private final Executor searcher;

    private final LruCache<Account, CpuQuotas.Quota> quotas = new LruCache<>(
            MAX_CACHE_BYTES,
            (account, quota) -> ACCOUNT_BYTES + account.client().length());

    /** The queues by client id. Each tick removes the idle ones. */
    private final Map<String, MoveQueue> queues = new HashMap<>();

    /** @param searcher runs the searches that would take too long for the edge loop */
    RetainedMoves(
            RetainedPlaces places,
            SubscriptionTable subscriptions,
            ClientTable clients,
            RetainedSenders senders,
            LiveVersions versions,
            CpuQuotas cpu,
            Executor loop,
            Executor searcher) {
        this.places = places;
        this.subscriptions = subscriptions;
        this.clients = clients;
        this.senders = senders;
        this.versions = versions;
        this.cpu = cpu;
        this.loop = loop;
        this.searcher = searcher;
    }

    /** Creates the feature with its timer and its thread, which end with the edge. */
    public static RetainedMoves start(
            EdgeLifecycle lifecycle,
            RetainedPlaces places,
            SubscriptionTable subscriptions,
            ClientTable clients,
            RetainedSenders senders,
            LiveVersions versions) {
        ExecutorService searcher = Executors.newSingleThreadExecutor(DaemonThreads.named("hereabouts-retained-search"));
        lifecycle.onClose(searcher::shutdownNow);
        EdgeLoop loop = lifecycle.loop();
        var moves =
                new RetainedMoves(places, subscriptions, clients, senders, versions, new CpuQuotas(), loop, searcher);
        loop.every(EdgeLoop.TICK, moves::searchWaiting);
        return moves;
    }

    @Override
    public boolean wantsEveryMove() {
        return !places.isEmpty();
    }

    @Override
    public CompletableFuture<Boolean> clientMoved(
            String client, @Nullable Location from, CompletableFuture<Void> routed) {
        Location to = subscriptions.locations().of(client);
        if (to == null || to.equals(from) || !subscriptions.isSubscriber(client)) {
            return routed.thenApply(done -> false);
        }
        long copies = senders.copies().count();
        return routed.handle((done, failure) -> searchAfterMove(client, from, to, copies))
                .thenCombine(routed, (hasQueued, done) -> hasQueued);
    }

    /** Returns whether the search has queued a message at once. */
    private boolean searchAfterMove(String client, @Nullable Location from, Location to, long copiesAtMove) {
        versions.subscriberMoved();
        if (places.isEmpty() && !clients.of(client).isCatchingUp()) {
            return false;
        }
        boolean isJitter = isJitter(from, to);
        for (Subscription each : subscriptions.ofClient(client)) {
            var trail = new Trail(
                    each.constraint(), List.of(placeOf(each, from)), placeOf(each, to), copiesAtMove, isJitter);
            add(each, trail, /* isAssumed= */ false);
        }
        long copies = senders.copies().count();
        search(client, NANOS_PER_MOVE);
        return senders.copies().count() > copies;
    }

    @Override
    public void entityMoved(Subscription follower, @Nullable Area from, CompletableFuture<Void> routed) {
        String client = follower.client();
        boolean isJitter = from instanceof Circle before
                && subscriptions.geofenceOf(follower) instanceof Circle after
                && isJitter(before.center(), after.center());
        Location location = subscriptions.locations().of(client);
        var origins = List.of(new Move.Place(location, from));
        var trail = new Trail(
                follower.constraint(),
                origins,
                placeOf(follower, location),
                senders.copies().count(),
                isJitter);
        var _ = routed.whenComplete((done, failure) -> {
            versions.subscriberMoved();
            if (!places.isEmpty()) {
                boolean isAssumed = from == null && clients.of(client).isCatchingUp();
                add(follower, trail, isAssumed);
                search(client, NANOS_PER_MOVE);
            }
        });
    }

    /**
     * The move of a session that is catching up is searched again afterward. The session may have passed the delivery
     * of a new message before the move, and the index may not have that message yet.
     */
    private void add(Subscription subscription, Trail trail, boolean isAssumed) {
        MoveQueue queue = queueOf(subscription.client());
        queue.add(subscription.key(), trail, isAssumed);
        if (!isAssumed && clients.of(subscription.client()).isCatchingUp()) {
            queue.add(subscription.key(), trail, /* isAssumed= */ true);
        }
    }

    private static boolean isJitter(@Nullable Location from, Location to) {
        return from != null && new Circle(from, JITTER_METRES).covers(to);
    }

    private MoveQueue queueOf(String client) {
        return queues.computeIfAbsent(client, first -> new MoveQueue());
    }

    /** The entities that the session follows may have moved while no edge had the session. */
    @Override
    public void restored(String client) {
        assumeMoves(client, each -> each.constraint().geofence() instanceof Geofence.AroundEntity);
    }

    /** The stored location can be out of date, so the client may lack a message that matches at that location. */
    @Override
    public void recovered(String client) {
        assumeMoves(client, each -> subscriptions.locations().of(client) != null);
    }

    private void assumeMoves(String client, Predicate<Subscription> mayHaveMoved) {
        if (!places.isEmpty()) {
            long copies = senders.copies().count();
            subscriptions.ofClient(client).stream().filter(mayHaveMoved).forEach(each -> {
                var trail = new Trail(
                        each.constraint(), List.of(NOWHERE), /* destination= */ null, copies, /* isJitter= */ false);
                queueOf(client).add(each.key(), trail, /* isAssumed= */ true);
            });
        }
    }

    @Override
    public void removed(String client) {
        queues.remove(client);
    }

    /** Returns whether a restored session would lack the messages of one of the client's moves. */
    boolean hasUnsearchedMoves(String client) {
        MoveQueue queue = queues.get(client);
        return queue != null && queue.hasUnsearchedMoves();
    }

    private Move.Place placeOf(Subscription subscription, @Nullable Location location) {
        if (subscription.constraint().geofence() instanceof Geofence.Around around) {
            return new Move.Place(location, location == null ? null : around.at(location));
        }
        return new Move.Place(location, Move.isAround(subscription) ? subscriptions.geofenceOf(subscription) : null);
    }

    /** Searches for the moves that had to wait. Must be called at each tick. */
    void searchWaiting() {
        queues.values().removeIf(MoveQueue::isIdle);
        List.copyOf(queues.keySet()).forEach(client -> search(client, 0));
    }

    private void search(String client, long earnedNanos) {
        MoveQueue queue = queues.get(client);
        boolean isCatchingUp = clients.of(client).isCatchingUp();
        if (queue == null || !queue.hasDueMoves(isCatchingUp)) {
            return;
        }
        CpuQuotas.Quota quota = quotaOf(client);
        quota.earn(earnedNanos);
        while (queue.hasDueMoves(isCatchingUp) && quota.tryStart(0)) {
            search(client, queue, movesOf(client, queue.takeDueMoves(isCatchingUp)), quota);
        }
    }

    private void search(String client, MoveQueue queue, List<Pending> moves, CpuQuotas.Quota quota) {
        Optional<List<Found>> found = tryFind(moves, MAX_LOOP_MESSAGES / Math.max(1, moves.size()), MAX_LOOP_STEPS);
        found.ifPresent(all -> all.forEach(each -> queue.waitFor(send(each, queue))));
        quota.stop();
        if (found.isEmpty()) {
            new LongSearch(client, queue, moves, quota).start();
        }
    }

    private CpuQuotas.Quota quotaOf(String client) {
        var account = new Account(client, clients.userOf(client));
        CpuQuotas.Quota quota = quotas.get(account);
        if (quota == null) {
            quota = cpu.open(client, account.user());
            quotas.put(account, quota);
        }
        return quota;
    }

    private List<Pending> movesOf(String client, Map<Subscription.Key, Trail> trails) {
        Location location = subscriptions.locations().of(client);
        List<Pending> moves = new ArrayList<>();
        trails.forEach((key, trail) -> {
            Subscription subscription = subscriptions.get(key);
            if (subscription != null && Move.concerns(subscription)) {
                Move.Place passed = trail.destination();
                Move.Place destination = passed != null && trail.constraint().demandsSame(subscription.constraint())
                        ? passed
                        : placeOf(subscription, location);
                moves.add(new Pending(new Move(subscription, trail.origins(), destination), trail));
            }
        });
        return moves;
    }

    /** Returns the messages of the subscriptions that have any, or empty if the search exceeds a limit. Thread-safe. */
    private Optional<List<Found>> tryFind(List<Pending> moves, int messagesPerMove, long steps) {
        WorkBudget budget = WorkBudget.UNLIMITED.limitedTo(steps, "the search takes too much work");
        List<Found> found = new ArrayList<>();
        try {
            moves.forEach(each -> found.add(
                    new Found(each.move(), each.trail(), each.move().search(places, messagesPerMove, budget))));
        } catch (TooComplexException e) {
            return Optional.empty();
        }
        found.removeIf(each -> each.messages().isEmpty());
        return Optional.of(found);
    }

    /**
     * Sends the found messages, except those that the subscription has been given since its move. After jitter it also
     * does not get those that it has been given before, unless such a copy may have been dropped.
     */
    private CompletableFuture<Void> send(Found found, MoveQueue queue) {
        String client = found.move().subscription().client();
        boolean isJitter = found.trail().isJitter() && !senders.hasDroppedRecently(client);
        long since = found.trail().copies();
        return senders.sendFound(
                found.move(),
                found.messages(),
                (subscription, message) -> versions.isNewest(message)
                        && senders.copies()
                                .atLeast(subscription, message.key(), message.position())
                                .filter(given -> given.number() > since
                                        || (isJitter && clients.of(client).isCurrent(given.connection())))
                                .isEmpty(),
                queue::waitForSending);
    }

    /** A search that is too long for the edge loop. The client's queue waits for each of its steps. */
    private final class LongSearch {

        private final String client;
        private final MoveQueue queue;
        private final List<Pending> moves;
        private final CpuQuotas.Quota quota;
        private boolean isOverQuota;
        private Optional<List<Found>> found = Optional.empty();

        LongSearch(String client, MoveQueue queue, List<Pending> moves, CpuQuotas.Quota quota) {
            this.client = client;
            this.queue = queue;
            this.moves = moves;
            this.quota = quota;
        }

        void start() {
            queue.waitFor(CompletableFuture.runAsync(this::find, searcher).thenRunAsync(this::finish, loop));
        }

        /** Runs on the other thread. */
        private void find() {
            // Other clients of the same user may have emptied its reserve while this search was queued.
            isOverQuota = !quota.tryStart(LONG_SEARCH_NANOS);
            if (!isOverQuota) {
                found = tryFind(moves, Integer.MAX_VALUE, MAX_STEPS);
                quota.stop();
            }
        }

        private void finish() {
            if (isOverQuota) {
                moves.forEach(
                        each -> queue.add(each.move().subscription().key(), each.trail(), /* isAssumed= */ false));
            } else if (found.isPresent()) {
                sendInTurn(found.get().iterator());
            } else if (subscriptions.isSubscriber(client)) {
                clients.abort(client, TOO_COSTLY);
            }
        }

        /** Serves each subscription in a task of its own, so that other clients are served in between. */
        private void sendInTurn(Iterator<Found> rest) {
            if (rest.hasNext()) {
                queue.waitFor(CompletableFuture.runAsync(() -> sendNext(rest), loop));
            }
        }

        private void sendNext(Iterator<Found> rest) {
            queue.waitFor(quota.charge(() -> send(rest.next(), queue)));
            sendInTurn(rest);
        }
    }
}
