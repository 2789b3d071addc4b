package io.hereabouts.bridge.session;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Acknowledgement;
import io.hereabouts.bridge.delivery.DeliveryDispatcher;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.publish.PublicationLookup;
import io.hereabouts.bridge.runtime.ClientAttributes;
import io.hereabouts.bridge.runtime.ClientAttributes.Abort;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.Wills;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.session.StoredClaim;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The center of an edge's session handling: drives the {@link SessionState} of every client id. The inputs are
 * connections, the records of the Kafka topic {@code sessions}, and time. The outputs are MQTT packets and Kafka
 * records. The class performs no I/O, so that a simulation can run the same code as an edge. Confined to the edge loop.
 */
final class SessionCoordinator implements SessionWriter.Owner, Wills.Owner, SubscriptionService.Storage {

    private static final Logger LOG = LoggerFactory.getLogger(SessionCoordinator.class);

    /**
     * The number of rounds (seconds) between two deletions of old records from the edge's Kafka topic of deliveries. A
     * record is deleted only if it was not needed at the previous deletion either.
     */
    private static final int ROUNDS_PER_DELETION = 60;

    final Map<String, OwnClaim> claims = new LinkedHashMap<>();
    final SessionWriter writer;
    final SessionLifecycle lifecycle;
    final HandOver handOver;
    final SessionTransfer transfer;

    private final Peers peers;
    private final InstantSource clock;
    private final EdgeMetrics metrics;
    private final ClientAttributes table;
    private final DeliveryDispatcher deliveries;
    private final Executor loop;
    private final PublicationLookup lookup;
    private final Connects connects;
    private final Adoption adoption;
    private long rounds;
    private long neededBefore;
    private boolean draining;

    /** @param run identifies this process among all processes that have had the edge's id */
    SessionCoordinator(
            Peers peers,
            RunId run,
            Executor loop,
            InstantSource clock,
            EdgeMetrics metrics,
            EdgeConfig config,
            ClientAttributes table,
            Subscriptions subscriptions,
            DeliveryDispatcher deliveries,
            SharedSubscriptions shared,
            Wills.Publisher willPublisher,
            PublicationLookup lookup,
            List<SessionListener> listeners,
            SessionLog log,
            BooleanSupplier kafkaDown) {
        var wills = new Wills(willPublisher, this, metrics);
        var encoder = new SessionEncoder(table, subscriptions, deliveries, wills, peers.registry());
        this.peers = peers;
        this.clock = clock;
        this.metrics = metrics;
        this.table = table;
        this.deliveries = deliveries;
        this.loop = loop;
        this.lookup = lookup;
        var orphans = new OrphanedPages(peers.self(), run, deliveries.outboxes().orphans());
        this.writer =
                new SessionWriter(peers, run.value(), loop, clock, log, encoder, deliveries, shared, orphans, this);
        this.lifecycle = new SessionLifecycle(
                peers, loop, clock, metrics, table, subscriptions, deliveries, listeners, wills, lookup, writer);
        this.handOver = new HandOver(peers, run.value(), clock, metrics, claims, lifecycle, writer);
        this.connects = new Connects(
                this,
                peers.registry(),
                subscriptions,
                clock,
                config.edgeSettings().publishTimeout(),
                kafkaDown);
        this.adoption = new Adoption(peers, clock, config.tuning().adoptAfter());
        this.transfer = new SessionTransfer(peers.registry(), this, subscriptions.table(), deliveries);
    }

    /**
     * Restores the sessions that this edge had before its restart. Must be called before any other method, and after
     * the {@link SessionStore} has been read to its end.
     */
    void recover() {
        for (String client : List.copyOf(peers.registry().clients())) {
            handOver.recover(client);
            advance(client);
        }
        writer.schedule();
    }

    /** Applies the next record of the Kafka topic {@code sessions}. */
    void read(ConsumerRecord<byte[], byte[]> record) {
        SessionKey key = peers.registry().apply(record).orElse(null);
        if (key == null) {
            return;
        }
        if (key.isCheckpoint()) {
            peers.heard(key.claim());
            if (key.claim().equals(peers.self().value())) {
                writer.confirmed(peers.checkpoint(peers.self().value()).orElse(null));
            } else if (!peers.isResponsive(key.claim())) {
                handOver.acquiring().forEach(this::advance);
            }
            return;
        }
        // A zombie edge may have written parts of a session after the new owner deleted the zombie's claim. Nobody else
        // would delete these records, so they are deleted here.
        if (record.value() != null || key.part().equals(SessionKey.CLAIM)) {
            peers.registry()
                    .find(key.client(), key.claim())
                    .filter(StoredClaim::isOrphan)
                    .ifPresent(
                            orphan -> (record.value() == null ? orphan.keys() : List.of(key)).forEach(writer::delete));
        }
        advance(key.client());
        lifecycle.held.update(key.client());
        transfer.listeners.forEach(listener -> listener.changed(key.client()));
    }

    /** Performs all steps that are now possible for a client id: its hand-over, its connect, or its removal. */
    void advance(String client) {
        // An aborted session must be neither handed over nor resumed. The check runs twice, because the hand-over may
        // restore a session, and restoring can abort it.
        endIfAborted(client);
        handOver.advance(client);
        endIfAborted(client);
        lookUpPublications(claims.get(client));
        connects.advance(client);
        if (connects.of(client).isEmpty()) {
            handOver.dropIfUnused(client);
        }
    }

    /**
     * Looks up the QoS 2 publications of an offline session that are in doubt. The lookup does not wait for the client
     * to return, because Kafka may have deleted the publications by then.
     */
    private void lookUpPublications(@Nullable OwnClaim own) {
        if (own != null && own.session != null && own.state() == SessionState.OFFLINE) {
            own.session.received.lookUp(
                    publish -> lookup.isStored(
                            table.userOf(own.client),
                            publish.getKey(),
                            publish.getPublicationId(),
                            publish.getNotBefore()),
                    () -> loop.execute(() -> {
                        writer.changed(own);
                        advance(own.client);
                    }));
        }
    }

    @Override
    public @Nullable ReportedLocation locationOf(String client, boolean forEntity) {
        return table.locations().reportedBy(client, forEntity);
    }

    @Override
    public void whenStored(String client, Runnable task) {
        writer.whenStored(Objects.requireNonNull(claims.get(client)), task);
    }

    @Override
    public void willPublished(String client) {
        Optional.ofNullable(claims.get(client)).ifPresent(writer::changed);
        advance(client);
    }

    /**
     * Returns whether the client id is owned by a different user, at this edge or any other.
     *
     * @param user null if ownership is not enforced, in which case the result is false
     */
    boolean belongsToAnother(String client, @Nullable String user) {
        OwnClaim own = claims.get(client);
        if (own != null && own.session != null) {
            return !own.session.isExpired(clock.millis())
                    && StoredSessions.areDifferentUsers(own.claim.getUser(), user);
        }
        // A claim of this edge without a session is ignored, because it is either being deleted or not confirmed yet.
        return peers.registry()
                .owner(client)
                .filter(owner -> !owner.edge().equals(peers.self().value()))
                .filter(owner -> StoredSessions.areDifferentUsers(owner.claim().getUser(), user))
                .isPresent();
    }

    /** Begins to give an authenticated connection its session; see {@link SessionService#connect}. */
    void connect(ClientConnection connection) {
        String client = connection.request().client();
        // HiveMQ has already closed the client's previous connection, but its notification may arrive later.
        connectionOf(client)
                .ifPresent(before -> close(before, false, before.request().expirySeconds()));
        if (draining) {
            refuseWhileDraining(connection);
        } else {
            transfer.listeners.forEach(listener -> listener.connecting(connection.request()));
            connects.add(connection);
        }
        advance(client);
    }

    private static void refuseWhileDraining(ClientConnection connection) {
        connection.refuse("stopping", ReasonCode.SERVER_UNAVAILABLE, "the edge is stopping, connect to another edge");
    }

    /** Handles the end of a connection; see {@link SessionService#closed}. */
    void closed(ClientConnection connection, boolean normal, long expirySeconds) {
        close(connection, normal, expirySeconds);
        advance(connection.request().client());
    }

    private void close(ClientConnection connection, boolean normal, long expirySeconds) {
        String client = connection.request().client();
        if (connects.of(client).equals(Optional.of(connection))) {
            connects.remove(client);
        }
        OwnClaim own = claims.get(client);
        if (own != null && own.session != null && connection.equals(own.session.connection)) {
            lifecycle.detach(own, own.session, normal, expirySeconds);
        }
    }

    /**
     * Disconnects a client with reason code 0x98, and optionally ends its session. Returns false if this edge does not
     * own a session of the client.
     */
    boolean disconnect(String client, boolean endsSession, String reason) {
        OwnClaim own = claims.get(client);
        if (own == null || own.session == null || own.state() == SessionState.RELEASING) {
            return false;
        }
        ClientConnection connection = own.session.connection;
        if (endsSession) {
            endSession(own, connection, ReasonCode.ADMINISTRATIVE_ACTION, reason);
            advance(client);
        } else if (connection != null) {
            connection.disconnect(ReasonCode.ADMINISTRATIVE_ACTION, reason);
        }
        return true;
    }

    /** Ends a session like {@link #disconnect}, and writes the reason and the loss to the audit log. */
    boolean revoke(String client, String reason) {
        OwnClaim own = claims.get(client);
        if (own != null && own.session != null && own.state() != SessionState.RELEASING) {
            own.session.revocation = reason;
        }
        return disconnect(client, true, reason);
    }

    private Optional<Session> session(String client) {
        return Optional.ofNullable(claims.get(client)).map(own -> own.session);
    }

    private Optional<ClientConnection> connectionOf(String client) {
        return connects.of(client).or(() -> session(client).map(session -> session.connection));
    }

    void acknowledged(ClientConnection connection, List<Acknowledgement> acknowledgements) {
        session(connection.request().client())
                .ifPresent(session -> session.outbox.acknowledged(connection, acknowledgements, clock.millis()));
    }

    @Override
    public boolean isCurrent(String client, long connection) {
        return table.isCurrent(client, connection);
    }

    @Override
    public boolean isPersistent(String client) {
        return session(client).filter(Session::isPersistent).isPresent()
                || !lifecycle.wills.of(client).isEmpty();
    }

    @Override
    public CompletableFuture<Void> store(String client) {
        OwnClaim own = claims.get(client);
        if (own == null) {
            return CompletableFuture.completedFuture(null);
        }
        writer.changed(own);
        return own.written.nextWrite();
    }

    /** Handles timeouts, due wills, aborted sessions and catch-up. Must be called every {@link EdgeLoop#TICK}. */
    void tick() {
        table.abortedClients().forEach(this::advance);
        lifecycle.wills.tick(clock.millis());
        handOver.releasing().forEach(this::advance);
        connects.tick();
        deliveries.catchUp();
    }

    /** Sends the CONNACK to the waiting clients whose interests have become active. */
    void interestsChanged() {
        connects.interestsChanged();
    }

    /** Ends the sessions that have expired, and schedules a checkpoint. Must be called every {@link Peers#ROUND}. */
    void endRound() {
        lifecycle.expiries.takeDue(clock.millis(), own -> {
            if (own.state() != SessionState.RELEASING) {
                metrics.session("expired");
                lifecycle.end(own);
                advance(own.client);
            }
        });
        writer.endRound();
    }

    @Override
    public void roundEnded() {
        peers.nextRound();
        handOver.acquiring().forEach(this::advance);
        if (draining) {
            return;
        }
        for (StoredClaim silent : adoption.due()) {
            handOver.claimIfAbsent(silent.client(), silent.claim().getUser(), false, silent.id());
        }
        if (++rounds % ROUNDS_PER_DELETION == 0) {
            DeliveryLog logs = deliveries.logs();
            EdgeId self = peers.self();
            long needed = Math.min(
                    writer.lowestNeeded(),
                    peers.registry().lowestNeeded(logs.of(self).topic()).orElse(Long.MAX_VALUE));
            logs.deleteBefore(self, Math.min(needed, neededBefore));
            neededBefore = needed;
        }
    }

    @Override
    public Map<String, OwnClaim> claims() {
        return claims;
    }

    @Override
    public void tooLarge(OwnClaim own) {
        abort(own, new Abort("too_large", ReasonCode.QUOTA_EXCEEDED, "the session is too large to be stored"));
        advance(own.client);
    }

    private void endIfAborted(String client) {
        table.takeAbort(client).ifPresent(why -> abort(claims.get(client), why));
    }

    private void abort(@Nullable OwnClaim own, Abort why) {
        if (own == null || own.session == null) {
            return;
        }
        LOG.warn("Aborted the session of client {}: {}", own.client, why.reason());
        metrics.refused("connection", why.tag());
        endSession(own, own.session.connection, why.code(), why.reason());
    }

    private void endSession(OwnClaim own, @Nullable ClientConnection connection, ReasonCode code, String reason) {
        if (connection != null) {
            connection.disconnect(code, reason);
            close(connection, false, 0);
        }
        lifecycle.end(own);
    }

    @Override
    public boolean isVacant() {
        return claims.isEmpty()
                && lifecycle.held.isEmpty()
                && deliveries.outboxes().orphans().isEmpty();
    }

    /** Refuses new connections, and ends each open connection once its PUBLISH packets are acknowledged. */
    void drain() {
        draining = true;
        for (String client : connects.clients()) {
            ClientConnection connection = connects.of(client).orElseThrow();
            refuseWhileDraining(connection);
            closed(connection, false, connection.request().expirySeconds());
        }
        connections().forEach(ClientConnection::drain);
    }

    /** Treats each connection that is still open as lost, which triggers its will. */
    void closeAll() {
        connections()
                .forEach(connection ->
                        closed(connection, false, connection.request().expirySeconds()));
    }

    private List<ClientConnection> connections() {
        return claims.values().stream()
                .flatMap(own -> Stream.ofNullable(own.session == null ? null : own.session.connection))
                .toList();
    }

    /**
     * Returns whether the edge is ready to stop. All connections must have ended, Kafka must have stored their due
     * wills and their QoS 2 publications, and no hand-over or orphaned page may be unfinished.
     */
    boolean isDrained() {
        return connections().isEmpty()
                && deliveries.outboxes().orphans().isEmpty()
                && claims.values().stream()
                        .allMatch(own -> lifecycle.isSettled(own)
                                && (own.session != null || own.state().isOwned()));
    }
}
