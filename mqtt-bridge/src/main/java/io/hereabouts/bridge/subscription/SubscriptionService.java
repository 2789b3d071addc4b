package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.subscription.PendingFilter.Verdict;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Executes SUBSCRIBE, UNSUBSCRIBE and moves on the edge's thread. Thread-safe, unless a method says otherwise; nothing
 * blocks. */
public final class SubscriptionService {

    /** How long the SUBACK of a plain subscription waits for resolver and routers. */
    private static final Duration PLAIN_TIMEOUT = Duration.ofSeconds(2);

    /** The sessions that subscriptions belong to. Called on the edge's thread. */
    public interface Storage {
        /** Whether this is the number of the client's present connection. */
        boolean isCurrent(String client, long connection);

        /** Whether anything of the client's session outlives its connection, be it only a will. */
        boolean isPersistent(String client);

        /** Completes when Kafka has the client's session as it is now, or does not answer in time. */
        CompletableFuture<Void> store(String client);

        /** The edge has replaced this subscription by itself, so that the broker's topic filters have to follow. */
        void replaced(Subscription before);
    }

    private final EdgeRuntime runtime;
    private final BooleanSupplier kafkaDown;
    private final Subscriptions subscriptions;
    private final Storage sessions;
    private final List<SubscriptionListener> listeners;
    private final RegionChanges regions;

    /** What the SUBSCRIBE that is being acknowledged has to wait for. */
    private final List<CompletableFuture<Void>> beforeSuback = new ArrayList<>();

    /** The clients whose locations have changed since their sessions were last stored for that. */
    private final Set<String> moved = new HashSet<>();

    public SubscriptionService(
            EdgeRuntime runtime,
            BooleanSupplier kafkaDown,
            Subscriptions subscriptions,
            Storage sessions,
            List<SubscriptionListener> listeners) {
        this.sessions = sessions;
        this.runtime = runtime;
        this.kafkaDown = kafkaDown;
        this.subscriptions = subscriptions;
        this.listeners = List.copyOf(listeners);
        // before the publisher's acknowledgement times out
        this.regions = new RegionChanges(
                subscriptions,
                sessions,
                runtime.loop(),
                runtime.clock(),
                runtime.config().timing().publishTimeout().dividedBy(2));
        runtime.every(
                EdgeRuntime.TICK,
                () -> subscriptions.table().locations().expire(runtime.now()).forEach(subscriptions.table()::moved));
        runtime.every(Peers.ROUND, this::storeLocations);
        runtime.beforeClose(() -> runtime.loop().execute(this::storeLocations));
        runtime.every(EdgeRuntime.SWEEP, regions::retry);
        runtime.every(EdgeRuntime.SWEEP, () -> subscriptions.table().retainAreas(subscriptions::wantsArea));
        runtime.sampledGauge("hereabouts.edge.located", subscriptions.table().locations()::size);
        runtime.sampledGauge("hereabouts.edge.subscription.bytes", subscriptions.table()::bytes);
    }

    /** What the edge serves. For the edge's thread. */
    public SubscriptionTable table() {
        return subscriptions.table();
    }

    /**
     * Sets the location of a client; it is stored with its session within a second. For the edge's thread.
     *
     * @param location null clears it
     * @param durable whether to store it at once, and wait for that
     * @return completes when the client's {@code AROUND} geofences are active there; fails if that takes too long
     */
    public CompletableFuture<Void> move(
            String client, long connection, @Nullable LastLocation location, boolean durable) {
        if (!sessions.isCurrent(client, connection)) {
            return CompletableFuture.failedFuture(new CancellationException("the client is gone"));
        }
        subscriptions.table().locations().put(client, location, runtime.now());
        moved.add(client);
        CompletableFuture<Void> active = regions.follow(subscriptions.table().moved(client));
        return durable && sessions.isPersistent(client)
                ? CompletableFuture.allOf(active, sessions.store(client))
                : active;
    }

    private void storeLocations() {
        for (String client : moved) {
            if (sessions.isPersistent(client)) {
                var unused = sessions.store(client);
            }
        }
        moved.clear();
    }

    /**
     * A resolver has sent the area of an {@code ENTITY} geofence or a moving stage, if the neighborhood has one. For
     * the edge's thread, before the request is answered.
     *
     * @param area null if the entity is gone or no area
     */
    public void resolved(NeighborhoodId neighborhood, @Nullable Area area) {
        if (subscriptions.wantsArea(neighborhood)) {
            var unused = regions.follow(subscriptions.table().changed(neighborhood, area));
        }
    }

    /**
     * Begins a subscription. It is granted when it is active; a plain one after two seconds at the latest, unless
     * its session is catching up, and at once while Kafka is known to be down.
     *
     * @param timeout after which one with a constraint is refused
     */
    public PendingFilter subscribe(Subscription wanted, long connection, Duration timeout) {
        long plainMillis = kafkaDown.getAsBoolean() ? 0 : Math.min(timeout.toMillis(), PLAIN_TIMEOUT.toMillis());

        CompletableFuture<Verdict> verdict = new CompletableFuture<>();
        // set by one task of the edge's thread, and read by a later one
        AtomicReference<PendingSubscription> pending = new AtomicReference<>();
        runtime.loop().execute(() -> {
            if (sessions.isCurrent(wanted.client(), connection)) {
                boolean waitsLong =
                        wanted.isConstrained() || (plainMillis > 0 && subscriptions.isCatchingUp(wanted.client()));
                long millis = waitsLong ? timeout.toMillis() : plainMillis;
                pending.set(subscriptions.begin(wanted, runtime.now(), millis, completing(verdict)));
            } else {
                verdict.complete(new Verdict(ReasonCode.QUOTA_EXCEEDED, "the client is gone"));
            }
        });
        return new PendingFilter(verdict, Optional.of(stored -> finish(pending.get(), stored)));
    }

    /**
     * Gives a subscription another constraint of the same name, as a SUBSCRIBE would; its client may be offline. For
     * the edge's thread, where the result completes, too. Changes nothing if the subscription is replaced or removed
     * first.
     */
    public CompletableFuture<Verdict> replace(Subscription served, Constraint wanted) {
        CompletableFuture<Verdict> verdict = new CompletableFuture<>();
        PendingSubscription pending = subscriptions.begin(
                served.with(wanted),
                runtime.now(),
                runtime.config().timing().subscribeTimeout().toMillis(),
                completing(verdict));
        PendingFilter filter = new PendingFilter(verdict, Optional.of(stored -> finish(pending, stored)));
        return verdict.thenCompose(decided -> {
            CompletableFuture<Verdict> done = new CompletableFuture<>();
            acknowledge(served.client(), List.of(filter), index -> served.equals(table().get(served.key())), () -> {
                sessions.replaced(served);
                done.complete(decided);
            });
            return done;
        });
    }

    /** Makes a subscription match nothing, at once. For the edge's thread. */
    public void suspend(Subscription served) {
        subscriptions.restore(served.with(served.constraint().suspended()), runtime.now());
        sessions.replaced(served);
        var unused = sessions.store(served.client());
    }

    private PendingSubscription.Outcome completing(CompletableFuture<Verdict> verdict) {
        return new PendingSubscription.Outcome() {
            @Override
            public void ready(String warning) {
                verdict.complete(new Verdict(ReasonCode.SUCCESS, warning));
            }

            @Override
            public void refused(ReasonCode code, String reason) {
                runtime.metrics().refused("subscribe", code == ReasonCode.QUOTA_EXCEEDED ? "not_active" : "resolver");
                verdict.complete(new Verdict(code, reason));
            }
        };
    }

    private Runnable finish(@Nullable PendingSubscription pending, boolean stored) {
        if (pending == null) {
            return () -> {};
        }
        Subscription wanted = pending.wanted();
        Subscription replaced = subscriptions.table().get(wanted.key());
        if (!stored) {
            subscriptions.abort(pending, "HiveMQ has refused the subscription");
        }
        List<Runnable> afterSuback = new ArrayList<>();
        if (subscriptions.commit(pending)) {
            // its area may have changed meanwhile
            if (wanted.changesRegion()) {
                beforeSuback.add(regions.follow(List.of(wanted)));
            }
            listeners.forEach(listener -> listener.subscribed(wanted, replaced, afterSuback::add));
        }
        return () -> {
            Subscription served = subscriptions.table().get(wanted.key());
            if (served != null
                    && served.options().equals(wanted.options())
                    && served.constraint().demandsSame(wanted.constraint())) {
                afterSuback.forEach(Runnable::run);
            }
        };
    }

    /**
     * Applies the broker's answer to a SUBSCRIBE, and stores the session.
     *
     * @param stored whether the broker has stored the topic filter at an index
     * @param sendSuback run on the edge's thread afterwards
     */
    public void acknowledge(String client, List<PendingFilter> filters, IntPredicate stored, Runnable sendSuback) {
        runtime.loop().execute(() -> {
            List<Runnable> notifications = new ArrayList<>();
            for (int i = 0; i < filters.size(); i++) {
                boolean granted = stored.test(i);
                filters.get(i).finish().ifPresent(finish -> notifications.add(finish.apply(granted)));
            }
            beforeSuback.add(sessions.store(client));
            var ready = CompletableFuture.allOf(beforeSuback.toArray(CompletableFuture<?>[]::new));
            beforeSuback.clear();
            // a change of region that has failed is retried
            EdgeLoop.watch(ready.handle((done, failure) -> {
                sendSuback.run();
                notifications.forEach(Runnable::run);
                listeners.forEach(SubscriptionListener::acknowledged);
                return null;
            }));
        });
    }

    /**
     * Removes subscriptions of a client, and stores its session; completes with those that it had.
     *
     * @param names only those with one of these {@linkplain Constraint#name names}; all if empty
     */
    public CompletableFuture<List<Subscription>> unsubscribe(
            String client, long connection, List<String> topicFilters, List<String> names) {
        Set<String> filters = Set.copyOf(topicFilters);
        return runtime.loop()
                .submit(() -> subscriptions.remove(subscriptions.table().ofClient(client).stream()
                        .filter(s -> sessions.isCurrent(client, connection))
                        .filter(s -> filters.contains(s.subscribed().text()))
                        .filter(s -> names.isEmpty()
                                || HiddenTopics.isStatus(s.filter().text())
                                || names.contains(s.name().orElse("")))
                        .map(Subscription::key)
                        .toList()))
                .thenCompose(removed ->
                        runtime.loop().compose(() -> sessions.store(client).thenApply(stored -> removed)));
    }
}
