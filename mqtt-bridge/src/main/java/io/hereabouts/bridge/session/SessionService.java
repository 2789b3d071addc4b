package io.hereabouts.bridge.session;

import io.hereabouts.bridge.outbox.Acknowledgement;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.Fencing;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.edgeapi.Pruning;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.time.Duration;
import java.util.ArrayList;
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
    private final Sessions sessions;
    private final CompletableFuture<Void> vacated = new CompletableFuture<>();
    private volatile boolean draining;

    /**
     * Runs the sessions on the edge loop. Blocks until the sessions that the edge had before its restart are restored.
     *
     * @param store the store that {@code sessions} was constructed with
     * @param authorizer one of the listeners that {@code sessions} was constructed with
     */
    public SessionService(
            EdgeLifecycle lifecycle,
            EdgeLoop loop,
            SessionStore store,
            Sessions sessions,
            SessionAuthorizer authorizer) {
        this.fencing = lifecycle.fencing();
        this.loop = loop;
        this.store = store;
        this.sessions = sessions;

        fencing.onFenced(loop, sessions.writer::abandon);
        List<CompletableFuture<Void>> batches = new ArrayList<>();
        CompletableFuture.runAsync(
                        () -> sessions.reader.recover(batch -> batches.add(CompletableFuture.runAsync(batch, loop))),
                        loop)
                .join();
        batches.forEach(CompletableFuture::join);
        store.follow(sessions.reader::read);
        lifecycle.own(this::stop);
        loop.every(EdgeLoop.TICK, sessions::tick);
        loop.every(EdgeLoop.TICK, () -> authorizer.tick(sessions));
        loop.every(Peers.ROUND, sessions.rounds::end);
        lifecycle.beforeClose(this::drain);
    }

    /** Checks whether the client id is owned by a different user, at this edge or any other. */
    public CompletableFuture<Boolean> belongsToAnother(String client, String user) {
        return loop.submit(() -> sessions.claims.belongsToAnother(client, user));
    }

    /**
     * Begins to create or resume the session of an authenticated connection. The outcome is reported later, through
     * {@link ClientConnection#accept} or {@link ClientConnection#refuse}.
     */
    public void connect(ClientConnection connection) {
        loop.execute(() -> sessions.coordinator.connect(connection));
    }

    /** Completes with the reason why this release cannot read the client's stored session, if it cannot. */
    public CompletableFuture<Optional<UnknownSchemaException>> unreadable(String client) {
        return loop.query(() -> store.peers().registry().unreadable(client));
    }

    public ClientDirectory directory() {
        return sessions.directory;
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
        return loop.submit(() -> sessions.coordinator.disconnect(client, endsSession, reason));
    }

    /**
     * Ends the offline sessions that an operator has selected, among a batch of the client ids that follow
     * {@code after}. The result completes when Kafka has stored the deletions.
     */
    public CompletableFuture<Pruning.Batch> prune(Pruning pruning, String after) {
        return loop.compose(() -> {
            Pruning.Batch batch =
                    sessions.coordinator.prune(pruning, after, loop.clock().millis());
            CompletableFuture<Pruning.Batch> stored = new CompletableFuture<>();
            sessions.writer.afterCommit(() -> stored.complete(batch));
            return stored;
        });
    }

    /** Passes a client's PUBACK, PUBREC and PUBCOMP packets to its outbox. */
    public void acknowledged(ClientConnection connection, List<Acknowledgement> acknowledgements) {
        loop.execute(() -> sessions.coordinator.acknowledged(connection, acknowledgements, loop.now()));
    }

    /**
     * Reports the end of a connection, before or after its CONNACK.
     *
     * @param normal whether the client sent a DISCONNECT with reason 0x00
     * @param expirySeconds the Session Expiry Interval that applies from now on
     */
    public void closed(ClientConnection connection, boolean normal, long expirySeconds) {
        loop.execute(() -> sessions.coordinator.closed(connection, normal, expirySeconds));
    }

    /** Returns the interface through which subscriptions store their sessions. Use it only on the edge loop. */
    public SubscriptionService.Storage storage() {
        return sessions.storage;
    }

    /** Returns the component that moves sessions between field edges. Use it only on the edge loop. */
    public SessionTransfer transfer() {
        return sessions.transfer;
    }

    /**
     * Adds a record that belongs to no session to the next commit. Must be called on the edge loop.
     *
     * @param value null deletes the key
     */
    public void store(SessionKey key, byte @Nullable [] value) {
        loop.assertInLoop();
        sessions.writer.put(key, value);
    }

    /** Sends the CONNACK to the waiting clients whose interests have become active. Call it on the edge loop. */
    public void interestsChanged() {
        sessions.coordinator.interestsChanged();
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
        Shedding.run(
                loop,
                sessions.coordinator,
                () -> !fencing.isFenced() && !store.isDown() && store.peers().isAnyOtherResponsive());
        loop.execute(sessions.coordinator::drain);
        var _ = await(sessions.coordinator::isDrained);
    }

    /**
     * Stores all sessions for the last time. Runs after the MQTT listeners and the readers of deliveries have stopped.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // both futures are awaited
    private void stop() {
        loop.execute(sessions.coordinator::closeAll);
        var _ = await(sessions.coordinator::isDrained);
        CompletableFuture<Void> stored = loop.submit(sessions.writer::stop).join();
        if (await(stored::isDone)) {
            if (loop.submit(sessions.writer::isVacant).join()) {
                vacated.complete(null);
            }
        } else if (!fencing.isFenced()) {
            LOG.warn("Kafka has not acknowledged the last checkpoint; the last deliveries will be duplicated");
        }
        loop.execute(sessions.writer::abandon);
    }

    private boolean await(BooleanSupplier condition) {
        return loop.await(() -> condition.getAsBoolean() || fencing.isFenced() || store.isDown(), STOP_TIMEOUT)
                && loop.submit(condition::getAsBoolean).join();
    }
}
