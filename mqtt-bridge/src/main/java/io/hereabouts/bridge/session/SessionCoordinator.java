package io.hereabouts.bridge.session;

import io.hereabouts.bridge.outbox.Acknowledgement;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.ClientTable.Abort;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.edgeapi.Pruning;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The center of an edge's session handling: drives the {@link SessionState} of every client id. The inputs are
 * connections, time, and the calls of {@link SessionReader} and {@link Rounds}. The outputs are MQTT packets and Kafka
 * records. The class performs no I/O, so that a simulation can run the same code as an edge. Confined to the edge loop.
 */
final class SessionCoordinator implements OwnClaim.Driver {

    private static final Logger LOG = LoggerFactory.getLogger(SessionCoordinator.class);

    /** The number of sessions that one call of {@link #prune} examines. Deliveries wait during that call. */
    private static final int PRUNING_BATCH = 500;

    private final OwnClaims claims;
    private final SessionLifecycle lifecycle;
    private final HandOver handOver;
    private final Connects connects;
    private final SessionTransfer transfer;
    private final OrphanedPages orphans;
    private final ClientTable table;
    private final EdgeMetrics metrics;
    private boolean draining;

    SessionCoordinator(
            OwnClaims claims,
            SessionLifecycle lifecycle,
            HandOver handOver,
            Connects connects,
            SessionTransfer transfer,
            OrphanedPages orphans,
            ClientTable table,
            EdgeMetrics metrics) {
        this.claims = claims;
        this.lifecycle = lifecycle;
        this.handOver = handOver;
        this.connects = connects;
        this.transfer = transfer;
        this.orphans = orphans;
        this.table = table;
        this.metrics = metrics;
    }

    /** Restores the client's session if this edge had it before its restart. */
    void recover(String client) {
        handOver.recover(client, this);
        advance(client);
    }

    /** Claims the session of an edge that has failed. */
    void adopt(StoredClaim silent) {
        handOver.claimIfAbsent(silent.client(), silent.claim().getUser(), false, silent.id(), this);
    }

    @Override
    public void advance(String client) {
        // An aborted session must be neither handed over nor resumed. The check runs twice, because the hand-over may
        // restore a session, and restoring can abort it.
        endIfAborted(client);
        handOver.advance(client);
        endIfAborted(client);
        Optional.ofNullable(claims.get(client)).ifPresent(lifecycle::lookUpPublications);
        connects.advance(client, this);
        if (connects.of(client).isEmpty()) {
            handOver.dropIfUnused(client);
        }
    }

    /** Advances the client ids that wait for another edge, because an edge may have stopped or become silent. */
    void advanceAcquiring() {
        handOver.acquiring().forEach(this::advance);
    }

    /** Begins to give an authenticated connection its session; see {@link SessionService#connect}. */
    void connect(ClientConnection connection) {
        String client = connection.request().client();
        // The listener has already closed the client's previous connection, but its notification may arrive later.
        connectionOf(client)
                .ifPresent(before -> close(before, false, before.request().expirySeconds()));
        if (draining) {
            refuseWhileDraining(connection);
        } else if (transfer.isRemoving(client)) {
            connection.refuse(
                    "session_unavailable",
                    ReasonCode.SERVER_UNAVAILABLE,
                    "the edge is still removing the client's previous session, try again");
        } else {
            transfer.connecting(connection.request());
            connects.add(connection);
        }
        advance(client);
    }

    private static void refuseWhileDraining(ClientConnection connection) {
        connection.refuse("stopping", ReasonCode.SERVER_UNAVAILABLE, "the edge is stopping, connect to another edge");
    }

    void closed(ClientConnection connection, boolean normal, long expirySeconds) {
        close(connection, normal, expirySeconds);
        advance(connection.request().client());
    }

    /** Handles a connection that has ended without a DISCONNECT. */
    private void lost(ClientConnection connection) {
        closed(connection, false, connection.request().expirySeconds());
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
     * own a session of the client. Any edge can end a session that it cannot read.
     */
    boolean disconnect(String client, boolean endsSession, String reason) {
        OwnClaim own = claims.get(client);
        if (own == null || own.session == null || own.state() == SessionState.RELEASING) {
            return own == null && endsSession && handOver.deleteIfUnreadable(client);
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

    /** Ends the selected sessions among the next batch of client ids; see {@link SessionService#prune}. */
    Pruning.Batch prune(Pruning pruning, String after, long now) {
        ClientDirectory.Page batch = lifecycle.directory().after(after, PRUNING_BATCH);
        List<ClientDirectory.Entry> selected = batch.entries().stream()
                .filter(each -> isSelected(each, pruning, now))
                .toList();
        if (!pruning.isDryRun()) {
            selected.forEach(each -> disconnect(each.client(), true, "an operator has ended the session"));
        }
        return new Pruning.Batch(selected.size(), batch.next());
    }

    private boolean isSelected(ClientDirectory.Entry entry, Pruning pruning, long now) {
        OwnClaim own = claims.get(entry.client());
        if (own == null || own.session == null || own.state() != SessionState.OFFLINE) {
            return false;
        }
        String user = Objects.requireNonNullElse(
                table.userOf(own.client), entry.remote().user());
        Duration offline = Duration.ofMillis(Math.max(0, now - own.session.disconnectedAt));
        return own.client.startsWith(pruning.prefix())
                && (pruning.user() == null || pruning.user().equals(user))
                && offline.compareTo(pruning.offlineFor()) >= 0;
    }

    private Optional<ClientConnection> connectionOf(String client) {
        return connects.of(client).or(() -> claims.session(client).map(session -> session.connection));
    }

    void acknowledged(ClientConnection connection, List<Acknowledgement> acknowledgements, long now) {
        claims.session(connection.request().client())
                .ifPresent(session -> session.outbox.acknowledged(connection, acknowledgements, now));
    }

    /** Handles timeouts, due wills and aborted sessions. Must be called every {@link EdgeLoop#TICK}. */
    void tick() {
        table.abortedClients().forEach(this::advance);
        lifecycle.publishDueWills();
        handOver.releasing().forEach(this::advance);
        interestsChanged();
        connects.takeActivationTimeouts(this::advance);
        connects.refuseOverdue(this::lost);
    }

    /** Sends the CONNACK to the waiting clients whose interests have become active. */
    void interestsChanged() {
        connects.takeWoken(this::advance);
    }

    void endExpired() {
        lifecycle.takeExpired(own -> {
            if (own.state() != SessionState.RELEASING) {
                metrics.session("expired");
                lifecycle.end(own);
                advance(own.client);
            }
        });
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
            // The session and its will cannot wait for the client's last messages.
            connection.dropLastMessagesAfter(Duration.ZERO);
            close(connection, false, 0);
        }
        lifecycle.end(own);
    }

    boolean isDraining() {
        return draining;
    }

    /** Refuses new connections, and ends each open connection once its PUBLISH packets are acknowledged. */
    void drain() {
        refuseNewConnections();
        connections().forEach(ClientConnection::drain);
    }

    /** Refuses the connections that have no CONNACK yet, and all later ones. Connected clients are still served. */
    void refuseNewConnections() {
        draining = true;
        for (String client : connects.clients()) {
            ClientConnection connection = connects.of(client).orElseThrow();
            refuseWhileDraining(connection);
            lost(connection);
        }
    }

    /** Treats each connection that is still open as lost, which triggers its will. */
    void closeAll() {
        connections().forEach(this::lost);
    }

    List<ClientConnection> connections() {
        return lifecycle.connections();
    }

    /**
     * Returns whether the edge is ready to stop. All connections must have ended, Kafka must have stored their due
     * wills and their QoS 2 publications, and no hand-over or orphaned page may be unfinished.
     */
    boolean isDrained() {
        return connections().isEmpty()
                && orphans.isEmpty()
                && claims.all().stream()
                        .allMatch(own -> lifecycle.isSettled(own)
                                && (own.session != null || own.state().isOwned()));
    }
}
