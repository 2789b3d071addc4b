package io.hereabouts.bridge.subscription;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.index.Deadlines;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.SystemTopics;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes SUBSCRIBE packets, UNSUBSCRIBE packets and changes of location on the edge loop. Thread-safe, unless a
 * method says otherwise. No method blocks.
 */
public final class SubscriptionService {

    private static final int MAX_SUBSCRIPTIONS_FOR_EVERY_MOVE = 20;

    /**
     * The maximum number of a client's topic filters that can match status messages. The limit is needed because each
     * status message is compared with each of these filters.
     */
    private static final int MAX_DOLLAR_FILTERS = 100;

    /**
     * The longest delay before a client's changed location is stored. Each move is not stored at once, because every
     * edge has to read every write of a session.
     */
    private static final long LOCATION_STORE_MILLIS = 60_000;

    /** The interface through which subscriptions query and store their sessions. Called on the edge loop. */
    public interface Storage {
        /** Returns whether the client is connected, and its connection has this number. */
        boolean isCurrent(String client, long connection);

        /**
         * Returns whether any part of the client's session outlives its connection, even if that part is only a will.
         */
        boolean isPersistent(String client);

        /**
         * Stores the current state of the client's session. The result completes when Kafka has acknowledged it,
         * however long that takes.
         */
        CompletableFuture<Void> store(String client);
    }

    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final Interests interests;
    private final Subscriptions subscriptions;
    private final Activations activations;
    private final SubscriptionTable table;
    private final ClientLocations locations;
    private final Storage sessions;
    private final List<SubscriptionListener> listeners;
    private final RetainedSource retained;
    private final RegionChanges regions;
    private final EntityAreas areas;

    /** The subscriptions that are being replaced, so that they follow a reference that has lost its geometry. */
    private final Set<Subscription.Key> startingToFollow = new HashSet<>();

    /** The clients whose latest location has not been stored yet, each with the time at which it will be stored. */
    private final Deadlines<String> unstoredLocations = new Deadlines<>();

    public SubscriptionService(
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Interests interests,
            Subscriptions subscriptions,
            Activations activations,
            Storage sessions,
            RetainedSource retained,
            List<SubscriptionListener> listeners) {
        this.retained = retained;
        this.sessions = sessions;
        this.config = config;
        this.loop = loop;
        this.metrics = metrics;
        this.interests = interests;
        this.subscriptions = subscriptions;
        this.activations = activations;
        this.table = subscriptions.table();
        this.locations = table.locations();
        this.listeners = List.copyOf(listeners);
        // A change of region or a lookup may take half of the publish timeout, so that it fails before its PUBLISH
        // times out.
        Duration timeout = config.edgeSettings().publishTimeout().dividedBy(2);
        this.areas = new EntityAreas(loop, interests, table, timeout);
        this.regions = new RegionChanges(subscriptions, activations, sessions, loop, MONOTONIC, timeout);
        loop.every(EdgeLoop.TICK, () -> activations.tick(MONOTONIC.millis()));
        loop.every(EdgeLoop.TICK, () -> locations.expire(loop.now()).forEach(table::moved));
        loop.every(Peers.ROUND, this::storeLocations);
        loop.every(EdgeLoop.SWEEP, regions::retry);
        loop.every(Peers.ROUND, this::followReferences);
        loop.every(EdgeLoop.SWEEP, () -> table.retainAreas(this::needsArea));
        metrics.sampledGauge(loop, "hereabouts.edge.subscriptions", table::size);
        metrics.sampledGauge(loop, "hereabouts.edge.located", locations::size);
    }

    public EntityAreas areas() {
        return areas;
    }

    /** Returns null if the client has no location. Must be called on the edge loop. */
    public @Nullable LastLocation lastLocation(String client) {
        return locations.last(client);
    }

    /**
     * Sets the location of a client. A first location and the removal of a location are stored at once. Any other move
     * is stored with the next write of the session, within a minute. Must be called on the edge loop.
     *
     * @param connection the number of the connection that has reported the location
     * @param location null to clear the location
     * @return completes when the client's {@code AROUND} geofences are active at the new location. Fails if that takes
     *     too long, or if the connection has ended.
     */
    public CompletableFuture<Void> move(String client, long connection, @Nullable LastLocation location) {
        loop.assertInLoop();
        if (!sessions.isCurrent(client, connection)) {
            return CompletableFuture.failedFuture(new CancellationException("the client has disconnected"));
        }
        LastLocation before = locations.last(client);
        Location from = locations.of(client);
        locations.put(client, location, loop.now());
        // The messages for this place are stored before the move is acknowledged. After a crash, the client may be
        // elsewhere, so that no search would find them again.
        CompletableFuture<Void> active = retained.moves()
                .clientMoved(client, from, regions.follow(table.moved(client)))
                .thenCompose(hasQueued -> hasQueued && sessions.isPersistent(client)
                        ? sessions.store(client)
                        : CompletableFuture.completedFuture(null));
        if (Objects.equals(before, location) || !sessions.isPersistent(client)) {
            return active;
        }
        if (before == null || location == null) {
            return CompletableFuture.allOf(active, sessions.store(client));
        }
        if (!unstoredLocations.contains(client)) {
            // The location is stored within half of its maximum age, so that the stored location has not expired when
            // another edge restores the session.
            long halfAge = config.edgeSettings()
                    .locationMaxAge()
                    .map(age -> age.toMillis() / 2)
                    .orElse(Long.MAX_VALUE);
            unstoredLocations.put(client, MONOTONIC.millis() + Math.min(LOCATION_STORE_MILLIS, halfAge));
        }
        return active;
    }

    /**
     * Returns false if only the last of several quick moves of a client has to be passed to {@link #move}. That is
     * also so for a client with many subscriptions, whose moves would keep the edge loop from other clients.
     * Thread-safe.
     */
    public boolean wantsEveryMove(String client) {
        return retained.moves().wantsEveryMove()
                && table.isSubscriber(client)
                && table.countOf(client) <= MAX_SUBSCRIPTIONS_FOR_EVERY_MOVE;
    }

    private void storeLocations() {
        unstoredLocations.takeDue(MONOTONIC.millis(), client -> {
            var _ = sessions.store(client);
        });
    }

    /**
     * Applies the area that a resolver has sent for a geofence or a moving stage. Must be called on the
     * edge loop, before the answer is passed to {@link Interests#resolved}.
     *
     * @param area null if the geofence's entity was deleted, is not an area, or has no position
     */
    public void resolved(NeighborhoodId neighborhood, @Nullable Area area) {
        loop.assertInLoop();
        if (!needsArea(neighborhood)) {
            return;
        }
        Area from = table.resolvedArea(neighborhood);
        for (Subscription follower : table.changed(neighborhood, area)) {
            CompletableFuture<Void> active = regions.follow(List.of(follower));
            if (follower.constraint().geofence() instanceof Geofence.AroundEntity around
                    && around.id().equals(neighborhood)) {
                retained.moves().entityMoved(follower, from, active);
            }
        }
    }

    /**
     * Records the refusal or the warning that a resolver has sent for a neighborhood, which is empty if all is well.
     * Must be called on the edge loop.
     */
    public void heard(NeighborhoodId neighborhood, String text) {
        activations.following().heard(neighborhood, text);
    }

    private void followReferences() {
        for (Subscription served : activations.following().outdated(MONOTONIC.millis())) {
            if (startingToFollow.add(served.key())) {
                EdgeLoop.watch(replace(served, served.constraint().followingReferences())
                        .thenRun(() -> startingToFollow.remove(served.key())));
            }
        }
    }

    /** Returns whether any active or pending subscription needs the resolver's area with this id. */
    private boolean needsArea(NeighborhoodId id) {
        return interests.contains(interests.toResolve(id));
    }

    /** Executes the SUBSCRIBE packets of one connection, in the order of the calls. Thread-safe. */
    public interface Subscriber {
        /**
         * Executes the subscriptions of one SUBSCRIBE. Each subscription is granted when its interest is active, and
         * refused if that takes longer than {@code edge.subscribe-timeout}.
         *
         * @param suback receives a verdict for each subscription, on the edge loop, after the session is stored. It is
         *     not called if the connection has ended before the execution began.
         */
        void subscribe(List<Subscription> wanted, Consumer<List<SubscribeResult>> suback);
    }

    /** Creates the queue that executes the SUBSCRIBE packets of the client's connection with this number. */
    public Subscriber subscriber(String client, long connection) {
        var queue = new SubscribeQueue(batch -> subscribe(client, connection, batch));
        return (wanted, suback) -> loop.execute(() -> queue.add(new SubscribeQueue.Request(wanted, suback)));
    }

    private void subscribe(String client, long connection, SubscribeQueue.Request batch) {
        if (sessions.isCurrent(client, connection)) {
            Set<Subscription.Key> dollarFilters = new HashSet<>();
            table.statusSubscriptionsOf(client).forEach(served -> dollarFilters.add(served.key()));
            List<Attempt> attempts = new ArrayList<>();
            batch.wanted().forEach(each -> attempts.add(beginWithinLimit(each, dollarFilters)));
            whenDecided(attempts, matches -> commit(client, attempts, matches, batch.suback()));
        }
    }

    /**
     * The activation of one subscription of a SUBSCRIBE, and its future verdict.
     *
     * @param pending null if the subscription was refused before its activation began
     */
    private record Attempt(@Nullable PendingSubscription pending, CompletableFuture<SubscribeResult> verdict) {}

    private Attempt beginWithinLimit(Subscription wanted, Set<Subscription.Key> dollarFilters) {
        if (!wanted.mayMatchStatuses()
                || !dollarFilters.add(wanted.key())
                || dollarFilters.size() <= MAX_DOLLAR_FILTERS) {
            return begin(wanted);
        }
        dollarFilters.remove(wanted.key());
        metrics.refused("subscribe", "many_status_filters");
        String reason = wanted.topicFilter().value() + ": a client has at most " + MAX_DOLLAR_FILTERS
                + " topic filters for topics that begin with '$', besides those below " + TrackerTopics.EVENTS;
        return new Attempt(
                null, CompletableFuture.completedFuture(new SubscribeResult(ReasonCode.QUOTA_EXCEEDED, reason)));
    }

    private Attempt begin(Subscription wanted) {
        CompletableFuture<SubscribeResult> verdict = new CompletableFuture<>();
        var outcome = new PendingSubscription.Outcome() {
            @Override
            public void ready() {
                verdict.complete(SubscribeResult.GRANTED);
            }

            @Override
            public void refused(ReasonCode code, String reason) {
                metrics.refused("subscribe", code == ReasonCode.QUOTA_EXCEEDED ? "not_active" : "resolver");
                verdict.complete(new SubscribeResult(code, reason));
            }
        };
        long timeout = config.edgeSettings().subscribeTimeout().toMillis();
        return new Attempt(activations.begin(wanted, MONOTONIC.millis(), timeout, outcome), verdict);
    }

    /**
     * Waits for the verdicts of all attempts, looks up the retained messages of the granted subscriptions, and then
     * runs the task. These steps run in a new task of the edge loop, because a {@link PendingSubscription.Outcome} must
     * not call back into {@link Activations}.
     */
    private void whenDecided(List<Attempt> attempts, Consumer<RetainedSource.Matches> task) {
        var verdicts = attempts.stream().map(Attempt::verdict).toArray(CompletableFuture<?>[]::new);
        EdgeLoop.watch(CompletableFuture.allOf(verdicts)
                .thenRunAsync(
                        () -> {
                            List<Subscription> granted = attempts.stream()
                                    .filter(attempt -> attempt.verdict().join().equals(SubscribeResult.GRANTED))
                                    .map(attempt -> Objects.requireNonNull(attempt.pending())
                                            .wanted())
                                    .toList();
                            EdgeLoop.watch(retained.lookUp(granted).thenAccept(task));
                        },
                        loop));
    }

    /**
     * Adds the granted subscriptions to the table, stores the session, and then reports the verdicts. Retained messages
     * are sent after that.
     */
    private void commit(
            String client,
            List<Attempt> attempts,
            RetainedSource.Matches matches,
            Consumer<List<SubscribeResult>> suback) {
        List<CompletableFuture<Void>> beforeSuback = new ArrayList<>();
        List<Runnable> afterSuback = new ArrayList<>();
        for (Attempt attempt : attempts) {
            if (attempt.pending() != null) {
                serve(attempt.pending(), matches, beforeSuback, afterSuback);
            }
        }
        // A field edge gets its retained messages before the SUBACK, because it needs them as soon as the SUBACK lets
        // it answer its own subscriber.
        if (UplinkProtocol.isFieldEdge(client)) {
            beforeSuback.add(
                    matches.send().completeOnTimeout(null, 1, TimeUnit.SECONDS).thenRunAsync(() -> {}, loop));
        }
        // A change of region that fails is retried later, so it does not fail the SUBSCRIBE.
        EdgeLoop.watch(CompletableFuture.allOf(beforeSuback.toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> {
                    suback.accept(
                            attempts.stream().map(each -> each.verdict().join()).toList());
                    var _ = matches.send();
                    afterSuback.forEach(Runnable::run);
                    listeners.forEach(SubscriptionListener::acknowledged);
                    return null;
                }));
    }

    private void serve(
            PendingSubscription pending,
            RetainedSource.Matches matches,
            List<CompletableFuture<Void>> beforeSuback,
            List<Runnable> afterSuback) {
        Subscription wanted = pending.wanted();
        Subscription replaced = table.get(wanted.key());
        if (!activations.commit(pending)) {
            return;
        }
        // The area of the geofence may have changed while the subscription was pending.
        if (wanted.changesRegion()) {
            beforeSuback.add(regions.follow(List.of(wanted)));
        }
        Executor ifStillServed = task -> afterSuback.add(() -> {
            Subscription served = table.get(wanted.key());
            if (served != null
                    && served.options().equals(wanted.options())
                    && served.constraint().demandsSame(wanted.constraint())) {
                task.run();
            }
        });
        matches.served(wanted);
        listeners.forEach(listener -> listener.subscribed(wanted, replaced, ifStillServed));
        beforeSuback.add(sessions.store(wanted.client()));
    }

    /**
     * Replaces the constraint of an existing subscription with another constraint of the same name, as a SUBSCRIBE
     * would. The client may be offline. Nothing changes if the subscription is replaced or removed before the new
     * constraint is active. Must be called on the edge loop, and the result completes there too.
     */
    public CompletableFuture<SubscribeResult> replace(Subscription served, Constraint wanted) {
        loop.assertInLoop();
        Attempt attempt = begin(served.with(wanted));
        CompletableFuture<SubscribeResult> done = new CompletableFuture<>();
        whenDecided(List.of(attempt), matches -> {
            if (!served.equals(table.get(served.key()))) {
                activations.abort(Objects.requireNonNull(attempt.pending()), "the subscription has changed");
            }
            commit(served.client(), List.of(attempt), matches, verdicts -> done.complete(verdicts.get(0)));
        });
        return done;
    }

    /** Makes a subscription match nothing, with immediate effect. Must be called on the edge loop. */
    public void suspend(Subscription served) {
        loop.assertInLoop();
        subscriptions.suspend(served, MONOTONIC.millis());
        var _ = sessions.store(served.client());
    }

    /**
     * Removes the subscriptions that an UNSUBSCRIBE names, and stores the client's session.
     *
     * @param names restricts the removal to constraints with these names, where {@code ""} selects the plain
     *     subscription. An empty list sets no restriction.
     * @return completes with the removed subscriptions when the session is stored
     */
    public CompletableFuture<List<Subscription>> unsubscribe(
            String client, long connection, List<String> topicFilters, List<String> names) {
        return loop.compose(() -> {
            List<Subscription> removed = new ArrayList<>();
            if (sessions.isCurrent(client, connection)) {
                for (String filter : topicFilters) {
                    removed.addAll(subscriptions.remove(table.constrainedKeys(client, filter, names)));
                    if (names.isEmpty() || names.contains("") || SystemTopics.isStatus(filter)) {
                        var key = new Subscription.Key(client, SubscribedFilter.parse(filter), Optional.empty());
                        removed.addAll(subscriptions.remove(List.of(key)));
                    }
                }
            }
            return sessions.store(client).thenApply(stored -> removed);
        });
    }
}
