package io.hereabouts.bridge.session;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Acknowledgement;
import io.hereabouts.bridge.delivery.DeliveryDispatcher;
import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.publish.PublicationLookup;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Fencing;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.Wills;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.kafka.SessionKey;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point to the sessions of an edge. Restores the sessions when the edge starts, follows their connections,
 * and drains them when the edge stops. Methods are thread-safe unless they say otherwise.
 */
public final class SessionService {

    private static final Logger LOG = LoggerFactory.getLogger(SessionService.class);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final Fencing fencing;
    private final EdgeLoop loop;
    private final SessionStore store;
    private final OwnClaims claims;
    private final SessionWriter writer;
    private final SessionTransfer transfer;
    private final SessionCoordinator coordinator;
    private final SessionStorage storage;
    private final ClientDirectory directory;
    private final CompletableFuture<Void> vacated = new CompletableFuture<>();
    private volatile boolean draining;

    /**
     * Wires the parts of the session handling, each after the parts that it calls. Blocks until the sessions that the
     * edge had before its restart are restored.
     *
     * @param listeners are notified in this order
     */
    public SessionService(
            EdgeLifecycle lifecycle,
            Fencing fencing,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            SessionStore store,
            ClientTable table,
            Subscriptions subscriptions,
            DeliveryDispatcher deliveries,
            SharedSubscriptions shared,
            Wills.Publisher willPublisher,
            PublicationLookup lookup,
            List<SessionListener> listeners) {
        this.fencing = fencing;
        this.loop = loop;
        this.store = store;

        Peers peers = store.peers();
        StoredSessions registry = peers.registry();
        Clock clock = loop.clock();
        Outboxes outboxes = deliveries.outboxes();

        this.claims = new OwnClaims(peers, store.run(), clock);
        var wills = new Wills(willPublisher, metrics);
        var held = new HeldInterests(peers, clock, subscriptions);
        var orphans = new OrphanedPages(peers.self(), store.run(), outboxes.orphans());
        var checkpoints = new Checkpoints(peers, store.run(), deliveries, shared);
        var encoder = new SessionEncoder(table, subscriptions, deliveries, wills, registry);
        this.writer = new SessionWriter(
                loop, clock, store.openWriter(), claims, encoder, deliveries, checkpoints, orphans, held);
        var sessions = new SessionLifecycle(
                peers, loop, clock, metrics, table, subscriptions, deliveries, listeners, wills, lookup, writer);
        var handOver = new HandOver(peers, clock, metrics, claims, sessions, wills, held, writer);
        Duration timeout = config.edgeSettings().publishTimeout();
        var connects = new Connects(
                claims, handOver, sessions, wills, writer, registry, subscriptions, clock, timeout, store::isDown);
        this.transfer = new SessionTransfer(registry, claims, writer, subscriptions.table(), deliveries);
        this.coordinator =
                new SessionCoordinator(claims, sessions, handOver, connects, transfer, orphans, table, metrics);
        var adoption = new Adoption(peers, clock, config.tuning().adoptAfter());
        var rounds = new Rounds(peers, coordinator, writer, checkpoints, adoption);
        var reader = new SessionReader(peers, coordinator, writer, rounds, held, transfer);
        this.storage = new SessionStorage(claims, table, wills, writer);
        this.directory = sessions.directory();

        fencing.onFenced(loop, writer::abandon);
        CompletableFuture.runAsync(reader::recover, loop).join();
        store.follow(reader::read);
        lifecycle.own(this::stop);
        loop.every(EdgeLoop.TICK, coordinator::tick);
        loop.every(EdgeLoop.TICK, deliveries::catchUp);
        loop.every(Peers.ROUND, rounds::end);
        lifecycle.beforeClose(this::drain);

        metrics.gauge("hereabouts.edge.sessions", directory::sessions);
        metrics.gauge("hereabouts.edge.connections", directory::connections);
        metrics.sampledGauge(loop, "hereabouts.edge.in.flight", outboxes::inFlight);
        metrics.sampledGauge(loop, "hereabouts.edge.queued", outboxes::waiting);
        metrics.sampledGauge(loop, "hereabouts.edge.pending.bytes", outboxes::bufferedBytes);
        metrics.sampledGauge(loop, "hereabouts.edge.tracks.bytes", deliveries.events()::bytes);
    }

    /** Checks whether the client id is owned by a different user, at this edge or any other. */
    public CompletableFuture<Boolean> belongsToAnother(String client, String user) {
        return loop.submit(() -> claims.belongsToAnother(client, user));
    }

    /**
     * Begins to create or resume the session of an authenticated connection. The outcome is reported later, through
     * {@link ClientConnection#accept} or {@link ClientConnection#refuse}.
     */
    public void connect(ClientConnection connection) {
        loop.execute(() -> coordinator.connect(connection));
    }

    public ClientDirectory directory() {
        return directory;
    }

    /**
     * Disconnects a client on behalf of an operator, with reason code 0x98. This triggers the client's will.
     *
     * @param endsSession whether to end the session too, which discards its subscriptions and queued messages. This
     *     also works while the client is offline.
     * @return completes with whether the client's session was at this edge
     */
    public CompletableFuture<Boolean> disconnect(String client, boolean endsSession) {
        String reason = endsSession ? "an operator has ended the session" : "disconnected by an operator";
        return loop.submit(() -> coordinator.disconnect(client, endsSession, reason));
    }

    /**
     * Ends a session that the security file no longer allows. Returns whether the session was at this edge. Must be
     * called on the edge loop.
     */
    boolean revoke(String client, String reason) {
        loop.assertInLoop();
        return coordinator.revoke(client, reason);
    }

    /** Passes a client's PUBACK, PUBREC and PUBCOMP packets to its outbox. */
    public void acknowledged(ClientConnection connection, List<Acknowledgement> acknowledgements) {
        loop.execute(() -> coordinator.acknowledged(connection, acknowledgements, loop.now()));
    }

    /**
     * Reports the end of a connection, before or after its CONNACK.
     *
     * @param normal whether the client sent a DISCONNECT with reason 0x00
     * @param expirySeconds the Session Expiry Interval that applies from now on
     */
    public void closed(ClientConnection connection, boolean normal, long expirySeconds) {
        loop.execute(() -> coordinator.closed(connection, normal, expirySeconds));
    }

    /** Returns the interface through which subscriptions store their sessions. Use it only on the edge loop. */
    public SubscriptionService.Storage storage() {
        return storage;
    }

    /** Returns the component that moves sessions between field edges. Use it only on the edge loop. */
    public SessionTransfer transfer() {
        return transfer;
    }

    /**
     * Adds a record that belongs to no session to the next commit. Must be called on the edge loop.
     *
     * @param value null deletes the key
     */
    public void store(SessionKey key, byte @Nullable [] value) {
        loop.assertInLoop();
        writer.put(key, value);
    }

    /** Sends the CONNACK to the waiting clients whose interests have become active. Call it on the edge loop. */
    public void interestsChanged() {
        coordinator.interestsChanged();
    }

    /** Returns the reason why the edge is not ready if it has begun to drain its connections. */
    public Optional<String> notReady() {
        return draining ? Optional.of("the edge is stopping") : Optional.empty();
    }

    /**
     * Returns a stage that completes if the edge stops, and no session depends on it any longer. The stage completes on
     * the closing thread, before the features that were constructed earlier than this service are closed.
     */
    public CompletionStage<Void> vacated() {
        return vacated.minimalCompletionStage();
    }

    private void drain() {
        draining = true;
        loop.execute(coordinator::drain);
        var unused = await(coordinator::isDrained);
    }

    /**
     * Stores all sessions for the last time. Runs after the MQTT listeners and the readers of deliveries have stopped.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // both futures are awaited
    private void stop() {
        loop.execute(coordinator::closeAll);
        var unused = await(coordinator::isDrained);
        CompletableFuture<Void> stored = loop.submit(writer::stop).join();
        if (await(stored::isDone)) {
            if (loop.submit(writer::isVacant).join()) {
                vacated.complete(null);
            }
        } else if (!fencing.isFenced()) {
            LOG.warn("Kafka has not acknowledged the last checkpoint; the last deliveries will be duplicated");
        }
        loop.execute(writer::abandon);
    }

    private boolean await(BooleanSupplier condition) {
        return loop.await(() -> condition.getAsBoolean() || fencing.isFenced() || store.isDown(), STOP_TIMEOUT)
                && loop.submit(condition::getAsBoolean).join();
    }
}
