package io.hereabouts.bridge.session;

import io.hereabouts.bridge.session.SessionState.Transition;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.bridge.will.Wills;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.index.Deadlines;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Manages the authenticated connections that wait for their CONNACK. A connection waits, in this order, until:
 *
 * <ol>
 *   <li>the edge owns the client id;
 *   <li>Kafka has stored the due wills of the client's earlier connections, so that no such will follows a new message;
 *   <li>the edge knows which QoS 2 publications of the session are in Kafka, so that none is written twice;
 *   <li>the session is stored without those wills, so that no edge publishes them again after a crash;
 *   <li>the interests of a resumed session are active, so that the client misses no QoS 0 message.
 * </ol>
 *
 * <p>Performs no I/O. Confined to the edge loop.
 */
final class Connects {

    /**
     * The longest time that a CONNACK waits for the interests of a resumed session to become active. After this time
     * the client is accepted anyway, because it can miss only QoS 0 messages.
     */
    private static final long ACTIVATION_MILLIS = 2_000;

    private static final class Pending {
        final ClientConnection connection;
        final long deadline;

        /** Whether the connection asks for a persistent session, and its client id had none on any edge. */
        final boolean addsSession;

        /**
         * The session claim that the connection waits for; null while this edge is still handing the client's earlier
         * session over to another edge.
         */
        @Nullable
        OwnClaim own;

        Pending(ClientConnection connection, long deadline, boolean addsSession) {
            this.connection = connection;
            this.deadline = deadline;
            this.addsSession = addsSession;
        }
    }

    private final OwnClaims claims;
    private final HandOver handOver;
    private final SessionLifecycle lifecycle;
    private final Wills wills;
    private final SessionBudget budget;
    private final SessionWriter writer;
    private final StoredSessions registry;
    private final Subscriptions subscriptions;
    private final InstantSource clock;
    private final InstantSource monotonic;
    private final long timeoutMillis;
    private final BooleanSupplier kafkaDown;

    /** The connections that wait for their CONNACK, by client id, in the order of their deadlines. */
    private final Map<String, Pending> pending = new LinkedHashMap<>();

    /** For each client in {@link SessionState#ACTIVATING}, the time at which it is accepted without further waiting. */
    private final Deadlines<String> activating = new Deadlines<>();

    /** The clients whose interests may have become active. */
    private final Deque<String> woken = new ArrayDeque<>();

    private final Consumer<String> wake = woken::add;

    Connects(
            OwnClaims claims,
            HandOver handOver,
            SessionLifecycle lifecycle,
            Wills wills,
            SessionBudget budget,
            SessionWriter writer,
            StoredSessions registry,
            Subscriptions subscriptions,
            InstantSource clock,
            InstantSource monotonic,
            Duration publishTimeout,
            BooleanSupplier kafkaDown) {
        this.claims = claims;
        this.handOver = handOver;
        this.lifecycle = lifecycle;
        this.wills = wills;
        this.budget = budget;
        this.writer = writer;
        this.registry = registry;
        this.subscriptions = subscriptions;
        this.clock = clock;
        this.monotonic = monotonic;
        this.timeoutMillis = publishTimeout.toMillis() + HandOver.RELEASE_TIMEOUT_MILLIS;
        this.kafkaDown = kafkaDown;
    }

    /**
     * Adds a connection that waits for its CONNACK. Refuses it instead if the client id belongs to another user, only
     * another release can read its session, Kafka is down, or there is no memory for its session or will. The client
     * must have no other connection at this edge.
     */
    void add(ClientConnection connection) {
        ClientConnection.Request request = connection.request();
        boolean addsSession = request.expirySeconds() > 0 && !hasPersistentSession(request.client());
        Optional<UnknownSchemaException> unreadable = registry.unreadable(request.client());
        if (claims.belongsToAnother(request.client(), request.identity().user())) {
            refuseUser(connection);
        } else if (unreadable.isPresent()) {
            refuseUnavailable(
                    connection,
                    "this edge cannot read the stored session: "
                            + unreadable.get().getMessage());
        } else if (kafkaDown.getAsBoolean()) {
            refuseUnavailable(connection, "Kafka does not answer, try again later");
        } else if (!refuseIfFull(connection, addsSession)) {
            pending.put(request.client(), new Pending(connection, monotonic.millis() + timeoutMillis, addsSession));
        }
    }

    private boolean hasPersistentSession(String client) {
        return claims.session(client).isPresent()
                || registry.session(client, "")
                        .filter(stored -> stored.cursor().getExpiryInterval() > 0)
                        .isPresent();
    }

    /** Returns the client's connection if it is waiting for its CONNACK. */
    Optional<ClientConnection> of(String client) {
        return Optional.ofNullable(pending.get(client)).map(each -> each.connection);
    }

    void remove(String client) {
        pending.remove(client);
        activating.remove(client);
    }

    List<String> clients() {
        return List.copyOf(pending.keySet());
    }

    /**
     * Performs the next steps toward the CONNACK of the client's waiting connection, as far as the state of its claim
     * allows. Does nothing if the client has no waiting connection.
     */
    void advance(String client, OwnClaim.Driver driver) {
        Pending next = pending.get(client);
        if (next == null) {
            return;
        }
        ClientConnection connection = next.connection;
        OwnClaim own = next.own;
        if (own == null) {
            ClientConnection.Request request = connection.request();
            own = handOver.claimIfAbsent(client, request.identity().user(), request.cleanStart(), null, driver);
            if (own.state() == SessionState.RELEASING) {
                return;
            }
            next.own = own;
        }
        switch (own.state()) {
            case CLAIMING, ACQUIRING, BEGINNING, RESUMING, ONLINE -> {}
            case EMPTY, OFFLINE -> takeSession(own, next);
            case ACTIVATING -> {
                if (!activating.contains(client) || subscriptions.areSettledOrWatch(client, wake)) {
                    accept(own, connection);
                }
            }
            case RELEASING, GONE -> {
                remove(client);
                refuseUnavailable(connection, "the client has connected to another edge meanwhile");
            }
            case VOID -> {
                remove(client);
                if (own.claim.getAdopts() == null) {
                    refuseUser(connection);
                } else {
                    // The invalid claim was this edge's attempt to adopt the session, and was not made for this
                    // connection. The connection therefore starts again with a claim of its own.
                    add(connection);
                    advance(client, driver);
                }
            }
        }
    }

    private void takeSession(OwnClaim own, Pending next) {
        ClientConnection connection = next.connection;
        ClientConnection.Request request = connection.request();
        // The memory is checked again, because other connections may have used it up while this connection
        // waited for its claim.
        if (refuseIfFull(connection, next.addsSession)) {
            remove(own.client);
            return;
        }
        if (own.session != null) {
            endUnlessResumable(own, own.session, connection);
        }
        wills.publishIfDue(own.client, clock.millis());
        if (wills.isPublishing(own.client) || (own.session != null && own.session.received.isInDoubt())) {
            return;
        }
        lifecycle.attach(own, connection);
        if (isNothingToStore(own, request)) {
            accept(own, connection);
        } else {
            // The task refers to the connection by number, so that it does not keep a closed connection in memory while
            // Kafka is unavailable.
            long number = connection.number();
            writer.whenStored(
                    own,
                    () -> of(own.client)
                            .filter(waiting -> waiting.number() == number)
                            .ifPresent(waiting -> stored(own, waiting)));
        }
    }

    /**
     * Ends the session if the connection does not want to resume it, or may not. Every user who may use the client id
     * may resume a session that began without a security file. Without that file, every client may resume every
     * session, which keeps its user, so that no other user gets its messages when the file returns.
     */
    private void endUnlessResumable(OwnClaim own, Session session, ClientConnection connection) {
        ClientConnection.Request request = connection.request();
        String user = request.identity().chargedUser();
        if (request.cleanStart() || session.isExpired(clock.millis())) {
            lifecycle.end(own);
        } else if (StoredSessions.areDifferentUsers(session.user, user)) {
            session.revocation = "another user has the client id now";
            lifecycle.end(own);
        }
    }

    /**
     * Returns whether the CONNACK can be sent without a commit. That is the case if the session is new, ends with its
     * connection and has no will, and if no earlier session or will has to be deleted.
     */
    private boolean isNothingToStore(OwnClaim own, ClientConnection.Request request) {
        return own.state() == SessionState.BEGINNING
                && request.expirySeconds() == 0
                && request.will() == null
                && own.written.cursor == WrittenSession.Cursor.NONE
                && registry.lastWithCursor(own.client, "").isEmpty();
    }

    private void stored(OwnClaim own, ClientConnection connection) {
        if (own.state() == SessionState.BEGINNING) {
            accept(own, connection);
        } else {
            own.apply(Transition.ACTIVATE);
            activating.put(own.client, monotonic.millis() + ACTIVATION_MILLIS);
            own.advance();
        }
    }

    private void accept(OwnClaim own, ClientConnection connection) {
        remove(own.client);
        lifecycle.accept(own, connection);
    }

    /** Passes on the client ids whose interests may have become active, so that they can be advanced. */
    void takeWoken(Consumer<String> each) {
        while (!woken.isEmpty()) {
            each.accept(woken.remove());
        }
    }

    /** Passes on the client ids that have waited long enough for their interests. Advancing them accepts them. */
    void takeActivationTimeouts(Consumer<String> each) {
        activating.takeDue(monotonic.millis(), each);
    }

    /**
     * Refuses the connections whose session was not stored in time.
     *
     * @param refused must handle the end of each refused connection
     */
    void refuseOverdue(Consumer<ClientConnection> refused) {
        long now = monotonic.millis();
        List<ClientConnection> overdue = pending.values().stream()
                .takeWhile(each -> each.deadline <= now || kafkaDown.getAsBoolean())
                .map(each -> each.connection)
                .filter(connection -> !activating.contains(connection.request().client()))
                .toList();
        for (ClientConnection connection : overdue) {
            refuseUnavailable(connection, "Kafka has not stored the session in time, try again later");
            refused.accept(connection);
        }
    }

    private boolean refuseIfFull(ClientConnection connection, boolean addsSession) {
        ClientConnection.Request request = connection.request();
        if (addsSession && !budget.admits(request.client(), request.identity().chargedUser())) {
            connection.refuse(
                    "many_sessions",
                    ReasonCode.QUOTA_EXCEEDED,
                    "another persistent session would exceed edge.session-bytes, or the user's share of it");
            return true;
        }
        ClientWill will = request.will();
        if (will == null || wills.hasCapacity(will)) {
            return false;
        }
        connection.refuse(
                "will_buffer_full",
                ReasonCode.QUOTA_EXCEEDED,
                "the will would exceed edge.session-bytes, or the user's share of it");
        return true;
    }

    private static void refuseUser(ClientConnection connection) {
        connection.refuse("takeover", ReasonCode.NOT_AUTHORIZED, "the client id belongs to another user");
    }

    private static void refuseUnavailable(ClientConnection connection, String reason) {
        connection.refuse("session_unavailable", ReasonCode.SERVER_UNAVAILABLE, reason);
    }
}
