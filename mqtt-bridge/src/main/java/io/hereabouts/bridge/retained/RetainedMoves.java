package io.hereabouts.bridge.retained;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Routed;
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
import io.hereabouts.model.geofence.Region;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends a retained message to a subscription when a move makes the message match. A move is a new location of the
 * client, or of the entity in {@code AROUND (id, meters)}.
 *
 * <p>An ordinary move is searched at once, so the messages are queued before the PUBACK of the move. A search among
 * many messages runs on another thread. A client has one search at a time, and its other moves wait meanwhile. They
 * also wait while the client exceeds its CPU quota.
 *
 * <p>On an ordinary edge, a new version of a message reaches {@link RetainedPlaces} before or after its live delivery.
 * If it is indexed first, a move can send it, and its live delivery and all older ones are then skipped. If it is
 * delivered first, a move does not send the older version, and {@link #sendIfMissed} sends the new one.
 *
 * <p>Confined to the edge loop, unless a method says otherwise.
 */
public final class RetainedMoves implements DeliveryInterceptor, MoveListener {

    /** The longest step that can be the scatter of GPS positions at a border, in meters. */
    private static final double JITTER_METRES = 250;

    /** The limits of the search for one move on the edge loop, which takes about a millisecond at these limits. */
    private static final int MAX_LOOP_MESSAGES = 1_000;

    private static final long MAX_LOOP_STEPS = 100_000;

    /** The limit of a search on the other thread, which is some seconds of work. */
    private static final long MAX_STEPS = 500_000_000;

    /** The CPU time that each move adds to its client's quota. It covers a search among a hundred messages. */
    private static final long NANOS_PER_MOVE = 100_000;

    /** The number of waiting moves of one client whose origins are kept: the first ones, and the last. */
    private static final int MAX_ORIGINS = 8;

    private static final long MAX_CACHE_BYTES = 8L << 20;
    private static final int ENTRY_BYTES = 200;

    private static final ClientTable.Abort TOO_COSTLY = new ClientTable.Abort(
            "too_costly",
            ReasonCode.QUOTA_EXCEEDED,
            "the session has ended because its geofences take too much CPU time for retained messages; use smaller ones");

    /**
     * The state of a client before a move.
     *
     * @param place returns where each subscription was
     * @param copies the {@link RecentCopies#count} at that time
     * @param isJitter whether the move is so short that the client may only have seemed to be elsewhere
     */
    private record Origin(Function<Subscription, Move.Place> place, long copies, boolean isJitter) {}

    /** The last live delivery of a retained message, with the handles that the router has matched. */
    private record Live(SourcePosition position, List<Long> handles, long at) {}

    private record Account(String client, @Nullable String user) {}

    private final RetainedPlaces places;
    private final SubscriptionTable subscriptions;
    private final ClientTable clients;
    private final RetainedSenders senders;
    private final RecentCopies copies;
    private final Function<Routed, SourcePosition> positionOf;
    private final Executor loop;
    private final Executor searcher;
    private final InstantSource monotonic;
    private final CpuQuotas cpu;

    private final LruCache<Account, CpuQuotas.Quota> quotas = new LruCache<>(
            MAX_CACHE_BYTES, (account, quota) -> ENTRY_BYTES + account.client().length());
    private final LruCache<RetainedKey, Live> live = new LruCache<>(
            MAX_CACHE_BYTES,
            (key, last) -> ENTRY_BYTES
                    + key.topic().length()
                    + key.entity().length()
                    + Long.BYTES * last.handles().size());

    /** The origins of the moves that have not been searched yet, by client id. */
    private final Map<String, Deque<Origin>> waiting = new HashMap<>();

    /** The origins of the moves that restored sessions may have made, by client id. */
    private final Map<String, List<Origin>> assumed = new HashMap<>();

    /** The clients whose last search is still running or sending, each with the future of that search. */
    private final Map<String, CompletableFuture<Void>> busy = new HashMap<>();

    private volatile long movedAt = Long.MIN_VALUE;
    private long truncatedAt = Long.MIN_VALUE;

    /**
     * @param positionOf returns the {@link RetainedMessage#position} that a live delivery has if it is retained
     * @param searcher runs the searches that would take too long for the edge loop
     */
    RetainedMoves(
            RetainedPlaces places,
            SubscriptionTable subscriptions,
            ClientTable clients,
            RetainedSenders senders,
            Function<Routed, SourcePosition> positionOf,
            CpuQuotas cpu,
            Executor loop,
            Executor searcher,
            InstantSource monotonic) {
        this.places = places;
        this.subscriptions = subscriptions;
        this.clients = clients;
        this.senders = senders;
        this.copies = senders.copies();
        this.positionOf = positionOf;
        this.cpu = cpu;
        this.loop = loop;
        this.searcher = searcher;
        this.monotonic = monotonic;
    }

    /** Creates the feature with its timer and its thread, which end with the edge. */
    public static RetainedMoves start(
            EdgeLifecycle lifecycle,
            RetainedPlaces places,
            SubscriptionTable subscriptions,
            ClientTable clients,
            RetainedSenders senders,
            Function<Routed, SourcePosition> positionOf) {
        ExecutorService searcher = Executors.newSingleThreadExecutor(new DefaultThreadFactory("retained-search", true));
        lifecycle.onClose(searcher::shutdownNow);
        EdgeLoop loop = lifecycle.loop();
        var moves = new RetainedMoves(
                places, subscriptions, clients, senders, positionOf, new CpuQuotas(), loop, searcher, MONOTONIC);
        loop.every(EdgeLoop.TICK, moves::searchWaiting);
        return moves;
    }

    @Override
    public boolean wantsEveryMove() {
        return !places.isEmpty();
    }

    @Override
    public CompletableFuture<Void> clientMoved(String client, @Nullable Location from, CompletableFuture<Void> routed) {
        Location to = subscriptions.locations().of(client);
        if (to == null || to.equals(from)) {
            return routed;
        }
        var origin = new Origin(
                subscription -> placeOf(subscription, from), copies.count(), !places.isEmpty() && isJitter(from, to));
        return routed.whenComplete((done, failure) -> moved(client, origin));
    }

    @Override
    public void entityMoved(Subscription follower, @Nullable Area from, CompletableFuture<Void> routed) {
        boolean isJitter = from instanceof Circle before
                && subscriptions.geofenceOf(follower) instanceof Circle after
                && isJitter(before.center(), after.center());
        Location location = subscriptions.locations().of(follower.client());
        var origin = new Origin(
                each -> each.key().equals(follower.key()) ? new Move.Place(location, from) : placeOf(each, location),
                copies.count(),
                isJitter);
        if (from == null && clients.of(follower.client()).isCatchingUp()) {
            afterCatchUp(follower.client(), origin);
        } else {
            var unused = routed.whenComplete((done, failure) -> moved(follower.client(), origin));
        }
    }

    private static boolean isJitter(@Nullable Location from, Location to) {
        return from != null && new Circle(from, JITTER_METRES).covers(to);
    }

    /** The entities that the session follows may have moved while no edge had the session. */
    @Override
    public void restored(String client) {
        if (!places.isEmpty()) {
            subscriptions.ofClient(client).stream()
                    .filter(each -> each.constraint().geofence() instanceof Geofence.AroundEntity)
                    .forEach(each -> entityMoved(each, /* from= */ null, completedFuture(null)));
        }
    }

    /** The stored location can be out of date, so the client may lack a message that matches at that location. */
    @Override
    public void recovered(String client) {
        if (!places.isEmpty() && subscriptions.locations().of(client) != null) {
            afterCatchUp(client, new Origin(each -> placeOf(each, null), copies.count(), /* isJitter= */ false));
        }
    }

    /**
     * Searches for an assumed move when the session has caught up. The messages may have matched all along, so their
     * older versions must not be skipped.
     */
    private void afterCatchUp(String client, Origin origin) {
        assumed.computeIfAbsent(client, first -> new ArrayList<>(1)).add(origin);
    }

    @Override
    public void removed(String client) {
        assumed.remove(client);
        waiting.remove(client);
        busy.remove(client);
    }

    private Move.Place placeOf(Subscription subscription, @Nullable Location location) {
        if (subscription.constraint().geofence() instanceof Geofence.Around around) {
            return new Move.Place(location, location == null ? null : around.at(location));
        }
        return new Move.Place(location, Move.isAround(subscription) ? subscriptions.geofenceOf(subscription) : null);
    }

    private void moved(String client, Origin origin) {
        if (!subscriptions.isSubscriber(client)) {
            return;
        }
        // The time is set before the index is read. So either this thread finds a new message in the index, or the
        // thread that has added the message finds that there has been a move.
        movedAt = monotonic.millis();
        if (places.isEmpty()) {
            return;
        }
        Deque<Origin> origins = waiting.computeIfAbsent(client, first -> new ArrayDeque<>(1));
        if (origins.size() == MAX_ORIGINS) {
            origins.removeLast();
        }
        origins.add(origin);
        search(client, NANOS_PER_MOVE);
    }

    /** Searches for the moves that had to wait. Must be called at each tick. */
    void searchWaiting() {
        for (String client : List.copyOf(assumed.keySet())) {
            if (!clients.of(client).isCatchingUp()) {
                Objects.requireNonNull(assumed.remove(client)).forEach(origin -> moved(client, origin));
            }
        }
        List.copyOf(waiting.keySet()).forEach(client -> search(client, 0));
    }

    private void search(String client, long earnedNanos) {
        if (!waiting.containsKey(client) || busy.containsKey(client)) {
            return;
        }
        CpuQuotas.Quota quota = quotaOf(client);
        quota.earn(earnedNanos);
        if (!quota.tryStart(0)) {
            return;
        }
        Deque<Origin> origins = Objects.requireNonNull(waiting.remove(client));
        List<Move> moves = movesOf(client, origins);
        BiPredicate<Subscription, RetainedMessage> isMissing = missingSince(client, origins);
        int messagesPerMove = MAX_LOOP_MESSAGES / Math.max(1, moves.size());
        Optional<CompletableFuture<Void>> sentAtOnce =
                tryFind(moves, messagesPerMove, MAX_LOOP_STEPS).map(found -> send(found, isMissing));
        quota.stop();
        CompletableFuture<Void> sent = sentAtOnce.orElseGet(() -> findAndSend(client, moves, quota, isMissing));
        if (!sent.isDone()) {
            busy.put(client, sent);
            EdgeLoop.watch(sent.thenRun(() -> busy.remove(client, sent)));
        }
    }

    private CompletableFuture<Void> findAndSend(
            String client,
            List<Move> moves,
            CpuQuotas.Quota quota,
            BiPredicate<Subscription, RetainedMessage> isMissing) {
        return CompletableFuture.supplyAsync(
                        () -> quota.charge(() -> tryFind(moves, Integer.MAX_VALUE, MAX_STEPS)), searcher)
                .thenComposeAsync(
                        found -> {
                            if (found.isEmpty() && subscriptions.isSubscriber(client)) {
                                clients.abort(client, TOO_COSTLY);
                            }
                            return sendInTurn(found.orElse(Map.of()), quota, isMissing);
                        },
                        loop);
    }

    /** Serves each subscription in a task of its own, so that other clients are served in between. */
    @SuppressWarnings("FutureReturnValueIgnored") // the nested future is flattened
    private CompletableFuture<Void> sendInTurn(
            Map<Subscription, List<RetainedMessage>> found,
            CpuQuotas.Quota quota,
            BiPredicate<Subscription, RetainedMessage> isMissing) {
        List<CompletableFuture<Void>> sent = new ArrayList<>();
        CompletableFuture<?> turn = completedFuture(null);
        for (var each : found.entrySet()) {
            Map<Subscription, List<RetainedMessage>> one = Map.ofEntries(each);
            var begun = turn.thenApplyAsync(previous -> quota.charge(() -> send(one, isMissing)), loop);
            sent.add(begun.thenCompose(sending -> sending));
            turn = begun;
        }
        return CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new));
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

    private List<Move> movesOf(String client, Deque<Origin> origins) {
        Location location = subscriptions.locations().of(client);
        return subscriptions.ofClient(client).stream()
                .filter(Move::concerns)
                .map(each -> new Move(
                        each,
                        origins.stream()
                                .map(origin -> origin.place().apply(each))
                                .toList(),
                        placeOf(each, location)))
                .toList();
    }

    /** Returns the messages of each subscription, or empty if the search exceeds a limit. Thread-safe. */
    private Optional<Map<Subscription, List<RetainedMessage>>> tryFind(List<Move> moves, int messages, long steps) {
        WorkBudget budget = WorkBudget.UNLIMITED.limitedTo(steps, "the search takes too much work");
        Map<Subscription, List<RetainedMessage>> found = new LinkedHashMap<>();
        try {
            moves.forEach(move -> found.put(move.subscription(), move.search(places, messages, budget)));
            return Optional.of(found);
        } catch (TooComplexException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns a test for whether a subscription still needs a message that its search has found. After jitter it does
     * not need a message that it has been given recently, unless that copy may have been dropped.
     */
    private BiPredicate<Subscription, RetainedMessage> missingSince(String client, Deque<Origin> origins) {
        long since = origins.getLast().copies();
        boolean isJitter = origins.stream().allMatch(Origin::isJitter) && !senders.hasDroppedRecently(client);
        return (subscription, message) -> isNewest(message)
                && copies.atLeast(subscription, message.key(), message.position())
                        .filter(given -> given.number() > since
                                || (isJitter && clients.of(client).isCurrent(given.connection())))
                        .isEmpty();
    }

    private CompletableFuture<Void> send(
            Map<Subscription, List<RetainedMessage>> found, BiPredicate<Subscription, RetainedMessage> isMissing) {
        return CompletableFuture.allOf(found.entrySet().stream()
                .filter(each -> !each.getValue().isEmpty())
                .map(each -> senders.sendFound(each.getKey(), each.getValue(), isMissing))
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Returns false if the message has been replaced or cleared, in the index or by a live delivery. */
    private boolean isNewest(RetainedMessage message) {
        RetainedMessage indexed = places.get(message.key());
        Live last = lastLive(message.key());
        return indexed != null
                && indexed.position().equals(message.position())
                && (last == null || !message.position().isBefore(last.position()));
    }

    private @Nullable Live lastLive(RetainedKey key) {
        Live last = live.get(key);
        return last != null && last.at() > Math.max(truncatedAt, monotonic.millis() - RecentCopies.MILLIS)
                ? last
                : null;
    }

    /** Returns whether a subscriber has moved so recently that it may have missed a new message. Thread-safe. */
    boolean hasRecentMove() {
        return movedAt > monotonic.millis() - RecentCopies.MILLIS;
    }

    /**
     * Sends a new message to the subscriptions that it matches now, but that were elsewhere at its live delivery, or
     * whose region was not active yet. The {@link RoutingWatermark} must have passed the message.
     */
    void sendIfMissed(RetainedMessage message) {
        if (!isNewest(message)) {
            return;
        }
        Live last = lastLive(message.key());
        Set<Long> handles = new HashSet<>(last == null ? List.of() : last.handles());
        Location at = message.location();
        if (at != null) {
            long[] regions = new long[Region.MAX_PER_LOCATION];
            Arrays.stream(regions, 0, Region.handlesAt(at.lon(), at.lat(), regions))
                    .forEach(handles::add);
        }
        senders.offerToMatching(
                message,
                handles,
                each -> dependsOnPlace(each, message.hasGeofence())
                        && !clients.of(each.client()).isCatchingUp()
                        && copies.atLeast(each, message.key(), message.position())
                                .isEmpty());
    }

    static boolean dependsOnPlace(Subscription subscription, boolean messageHasGeofence) {
        return (messageHasGeofence || Move.isAround(subscription)) && Move.concerns(subscription);
    }

    /** Excludes the subscriptions to which a move has sent this version or a newer one, and records the others. */
    @Override
    public @Nullable Predicate<Subscription> restrict(Routed routed, long now) {
        Message message = routed.message();
        if (!message.publication().getRetain()) {
            return null;
        }
        var key = new RetainedKey(message.publication().getTopic(), message.key());
        RetainedMessage indexed = places.get(key);
        SourcePosition position = positionOf.apply(routed);
        boolean hasPlace = indexed != null || message.location() != null || message.geofence() != null;
        if (hasPlace && message.hops() == 0) {
            live.put(key, new Live(position, routed.delivery().getHandles(), monotonic.millis()));
        }
        boolean hasGeofence = message.geofence() != null || (indexed != null && indexed.hasGeofence());
        return subscription -> {
            boolean isNew = copies.atLeast(subscription, key, position).isEmpty();
            if (isNew
                    && dependsOnPlace(subscription, hasGeofence)
                    && !clients.of(subscription.client()).isCatchingUp()) {
                copies.add(subscription, key, position);
            }
            return isNew;
        };
    }

    @Override
    public boolean admitsMissed(Routed routed, Subscription subscription) {
        Publication publication = routed.message().publication();
        return !publication.getRetain()
                || copies.atLeast(
                                subscription,
                                new RetainedKey(
                                        publication.getTopic(), routed.message().key()),
                                positionOf.apply(routed))
                        .isEmpty();
    }

    @Override
    public List<Long> intercept(Routed routed, List<Long> handles, boolean isLive, long now) {
        return handles;
    }

    @Override
    public void possibleLoss() {
        truncatedAt = monotonic.millis();
        copies.clear();
    }
}
