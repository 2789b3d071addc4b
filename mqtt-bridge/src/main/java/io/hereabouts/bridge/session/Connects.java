package io.hereabouts.bridge.session;

import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes connections from their authentication to their CONNACK. That waits for the claim unless nothing depends on it,
 * for the broker, for the interests of a session that has moved, and until the session is stored. Plain MQTT needs no
 * Kafka, so a client is refused only if its session is elsewhere or its will is about an entity. Has no I/O. Owned by
 * the edge's thread.
 */
final class Connects {

    /** How long a CONNACK waits for what it can do without. */
    static final long OPTIONAL_MILLIS = 2_000;

    private static final long CLAIM_MILLIS = 5_000;

    private static final class Pending {
        final ClientConnection connection;
        long since;

        /** Null until the connection has taken a session. */
        @Nullable
        Session session;

        boolean resumed;
        boolean stored;

        /** The claim that it has waited for. */
        @Nullable
        OwnClaim own;

        Pending(ClientConnection connection, long since) {
            this.connection = connection;
            this.since = since;
        }
    }

    private final EdgeContext edge;
    private final SessionCoordinator sessions;
    private final Subscriptions subscriptions;
    private final BooleanSupplier kafkaDown;
    private final Map<String, Pending> pending = new LinkedHashMap<>();

    Connects(EdgeContext edge, SessionCoordinator sessions, Subscriptions subscriptions, BooleanSupplier kafkaDown) {
        this.edge = edge;
        this.sessions = sessions;
        this.subscriptions = subscriptions;
        this.kafkaDown = kafkaDown;
    }

    /** Begins with a connection whose client has no other here, or refuses it. */
    void add(ClientConnection connection) {
        ClientConnection.Request request = connection.request();
        ClientWill will = request.will();
        if (sessions.belongsToAnother(request.client(), request.identity().user())) {
            refuseUser(connection);
        } else if (will != null && !sessions.states.wills.hasCapacity(will)) {
            connection.refuse(
                    "will_buffer_full",
                    ReasonCode.QUOTA_EXCEEDED,
                    "the wills of this edge's or this user's clients take too much memory, try again later");
        } else if (needsKafka(request) && kafkaDown.getAsBoolean()) {
            refuseWill(connection);
        } else {
            pending.put(request.client(), new Pending(connection, edge.now()));
        }
    }

    /** The connection of the client that waits for its CONNACK. */
    Optional<ClientConnection> of(String client) {
        return Optional.ofNullable(pending.get(client)).map(each -> each.connection);
    }

    void remove(String client) {
        pending.remove(client);
    }

    /** A copy. */
    List<String> clients() {
        return List.copyOf(pending.keySet());
    }

    /** Takes the client's connection as far as it can go now. */
    void advance(String client) {
        Pending next = pending.get(client);
        if (next == null) {
            return;
        }
        OwnClaim own = next.own;
        if (own != null && (own.phase == OwnClaim.Phase.RELEASING || own.phase == OwnClaim.Phase.GONE)) {
            pending.remove(client);
            if (own.isVoid && own.claim.getAdopts() == null) {
                refuseUser(next.connection);
            } else if (own.isVoid) {
                add(next.connection);
                advance(client);
            } else {
                next.connection.refuse(
                        "session_unavailable",
                        ReasonCode.SERVER_UNAVAILABLE,
                        "the client has connected to another edge meanwhile");
            }
        } else if (next.session == null) {
            awaitClaim(next);
        } else {
            awaitStored(next, Objects.requireNonNull(own), next.session);
        }
    }

    private void awaitClaim(Pending next) {
        ClientConnection.Request request = next.connection.request();
        OwnClaim own = sessions.claims.get(request.client());
        if (own == null) {
            own = sessions.handOver.claim(request.client(), request.identity().user(), request.cleanStart(), null);
        }
        boolean releasing = own.phase == OwnClaim.Phase.RELEASING;
        next.own = releasing ? null : own;
        // an adoption may turn out to be void, and another user may have been quicker
        boolean isUncertain =
                !request.cleanStart() || request.identity().user() != null || own.claim.getAdopts() != null;
        if (!releasing && (own.phase == OwnClaim.Phase.OWNED || own.session != null || !isUncertain)) {
            take(next, own);
            return;
        }
        long waited = edge.now() - next.since;
        boolean mayBeNew = !releasing && (request.cleanStart() || !isStoredElsewhere(own));
        if (mayBeNew && own.claim.getAdopts() == null && (kafkaDown.getAsBoolean() || waited >= CLAIM_MILLIS)) {
            take(next, own);
        } else if (kafkaDown.getAsBoolean()
                || waited >= edge.timing().publishTimeout().toMillis() + CLAIM_MILLIS) {
            pending.remove(request.client());
            next.connection.refuse(
                    "session_unavailable",
                    ReasonCode.SERVER_UNAVAILABLE,
                    "the session is on another edge and Kafka does not answer, try again later");
        }
    }

    /** A session that only this edge has claimed, and no longer has, is being deleted. */
    private boolean isStoredElsewhere(OwnClaim own) {
        return edge.registry().session(own.client, own.id).isPresent()
                && edge.registry().claims(own.client).stream()
                        .anyMatch(claim -> !claim.edge().equals(edge.id()));
    }

    private void take(Pending next, OwnClaim own) {
        ClientConnection.Request request = next.connection.request();
        Session session = own.session;
        if (session != null && !isResumable(session, request)) {
            sessions.states.end(own);
            session = null;
        }
        next.resumed = session != null;
        boolean endsEarlier = own.claim.getCleanStart() || own.phase != OwnClaim.Phase.OWNED;
        own.claim = new SessionClaim(edge.id(), request.identity().user(), endsEarlier, own.claim.getAdopts());
        Session taken = session == null ? sessions.states.begin(own, request.identity()) : session;
        next.session = taken;
        next.since = edge.now();
        next.stored = request.expirySeconds() == 0 && request.will() == null;
        sessions.states.attach(own, taken, next.connection);
        own.written.connectWaiter = () -> {
            next.stored = true;
            sessions.advance(own.client);
        };
        awaitStored(next, own, taken);
    }

    private boolean isResumable(Session session, ClientConnection.Request request) {
        return !request.cleanStart()
                && !session.isExpired(edge.now())
                && session.aclDigest.equals(request.identity().aclDigest());
    }

    private void awaitStored(Pending next, OwnClaim own, Session session) {
        long waited = edge.now() - next.since;
        boolean hurries = kafkaDown.getAsBoolean() || waited >= OPTIONAL_MILLIS;
        if (!next.stored && needsKafka(next.connection.request())) {
            if (kafkaDown.getAsBoolean()
                    || waited >= edge.timing().publishTimeout().toMillis()) {
                pending.remove(own.client);
                refuseWill(next.connection);
                sessions.states.detach(own, session, false, session.expirySeconds);
            }
        } else if (hurries || (next.stored && (!session.movedHere || subscriptions.areSettled(own.client)))) {
            pending.remove(own.client);
            sessions.states.online(own, session, next.connection, next.resumed);
        }
    }

    private static boolean needsKafka(ClientConnection.Request request) {
        return request.will() != null;
    }

    private static void refuseUser(ClientConnection connection) {
        connection.refuse("takeover", ReasonCode.NOT_AUTHORIZED, "the client id belongs to another user");
    }

    private static void refuseWill(ClientConnection connection) {
        connection.refuse(
                "will_kafka_down", ReasonCode.SERVER_UNAVAILABLE, "Kafka has not taken the will, try again later");
    }
}
