package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.runtime.EdgeProducers;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.security.Audit;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.schemas.kafka.Generations;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Follows the sessions of an edge's clients from CONNECT to their end, and makes sure that a client id has one session
 * among all edges. The public methods are thread-safe and move onto the edge's thread themselves.
 */
public final class Sessions {

    /** Offline clients that are looked up in one sweep. */
    private static final int SWEEP_BATCH = 1_000;

    private final EdgeRuntime runtime;
    private final Broker broker;
    private final StoredClaims stored;
    private final SessionEvents events;
    private final Claims claims;
    private int sweptUpTo;

    /** @param stored the claims that Kafka had when the edge started */
    public Sessions(
            EdgeRuntime runtime,
            EdgeProducers producers,
            Broker broker,
            Audit audit,
            StoredClaims stored,
            SessionEvents events) {
        this.runtime = runtime;
        this.broker = broker;
        this.stored = stored;
        this.events = events;
        this.claims = SessionOwnership.start(runtime, producers.control(), broker, audit, events);
        runtime.every(EdgeRuntime.SWEEP, this::sweep);
        if (!runtime.config().persistsSessions()) {
            runtime.onClose(() -> events.clients().forEach(client -> events.sessionEnded(client, runtime.now())));
        }
    }

    /**
     * Publishes the wills that a killed run of this edge has left, and reads the claims of all edges. To be called with
     * the edge's lease, before there are clients.
     *
     * @throws IllegalStateException if Kafka is unavailable
     */
    public static StoredClaims recover(EdgeRuntime runtime, Generations generations) throws InterruptedException {
        return CrashRecovery.run(runtime, generations);
    }

    /** Keeps the broker's subscriptions and the edge's reconciled, from before the first client on. */
    public void reconcile(Subscriptions subscriptions, SubscriptionService service, StatusTopics statuses) {
        new SubscriptionReconciler(runtime, broker, this, subscriptions, service, statuses).start();
    }

    /**
     * The broker has accepted a connection.
     *
     * @param owner the user that the client id belongs to; null: anybody may take it
     */
    public void connected(SessionListener.Accepted connection, @Nullable String owner) {
        runtime.loop().execute(() -> {
            claims.connected(connection.client(), connection.connection(), owner);
            events.connected(connection, runtime.now());
        });
    }

    /** A connection has ended, accepted or not. */
    public void closed(SessionListener.Closed connection) {
        runtime.loop().execute(() -> {
            claims.disconnected(
                    connection.client(), connection.connection(), connection.sessionExpirySeconds(), runtime.now());
            events.closed(connection, runtime.now());
        });
    }

    /** The user that the client id belonged to when the edge started; empty: nobody knows, or anybody may take it. */
    public Optional<String> ownerAtStart(String client) {
        return Optional.ofNullable(stored.user(client));
    }

    /**
     * The broker has sessions of these clients from an earlier run. For the edge's thread.
     *
     * @return those that have connected to another edge meanwhile
     */
    Set<String> restore(Set<String> clients) {
        events.table().restore(clients);
        claims.restored(clients, stored);
        return clients.stream().filter(stored::isElsewhere).collect(Collectors.toSet());
    }

    /** The client's session has ended. For the edge's thread. */
    void ended(String client) {
        events.sessionEnded(client, runtime.now());
        claims.sessionEnded(client);
    }

    /** Finds the sessions that have expired, which HiveMQ does not report. */
    private void sweep() {
        if (!broker.isRunning()) {
            return;
        }
        Set<String> offline = events.clients();
        offline.addAll(claims.offlineClients());
        offline.removeIf(events.table()::isConnected);
        List<String> batch = nextBatch(List.copyOf(offline));
        // HiveMQ reads its store on the calling thread, which the edge's thread must not wait for
        var unused = CompletableFuture.runAsync(() -> batch.forEach(this::endIfExpired));
    }

    private List<String> nextBatch(List<String> offline) {
        int from = offline.size() <= SWEEP_BATCH || sweptUpTo >= offline.size() ? 0 : sweptUpTo;
        sweptUpTo = Math.min(offline.size(), from + SWEEP_BATCH);
        return offline.subList(from, sweptUpTo);
    }

    private void endIfExpired(String client) {
        broker.hasSession(client).thenAccept(exists -> {
            if (!exists) {
                runtime.loop().execute(() -> {
                    if (!events.table().isConnected(client)) {
                        ended(client);
                    }
                });
            }
        });
    }
}
