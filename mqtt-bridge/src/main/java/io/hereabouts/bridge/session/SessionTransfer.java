package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.DeliveryDispatcher;
import io.hereabouts.bridge.delivery.StoredOutbox;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionCodec;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Moves sessions between field edges, which have no {@link SessionStore} in common. This class writes the records that
 * the other edge would have written to a common store, and {@link HandOver} then proceeds as usual. Wills do not move.
 * Confined to the edge loop.
 */
public final class SessionTransfer {
    /** The id of the claim that stands for the edge from which a session comes. */
    static final String OFFERED = "offered";

    /** The id of the claim that stands for the edge to which a session goes. */
    static final String TAKEN = "taken";

    /**
     * A copy of a persistent session, for another edge.
     *
     * @param user the owner of the client id; null if any user may take the client id over
     * @param cursor holds a position in the deliveries, but no queued copies; see {@link StoredOutbox#toResume}
     */
    public record Snapshot(@Nullable String user, SessionCursor cursor, List<Subscription> subscriptions) {}

    /** Observes the sessions of this edge. Called on the edge loop. */
    public interface Listener {
        /** A client has been authenticated; this is the time to {@link #offer} its session. */
        void connecting(ClientConnection.Request request);

        /** A record of the client's session has been stored. */
        void changed(String client);
    }

    final List<Listener> listeners = new ArrayList<>();
    private final StoredSessions registry;
    private final SessionCoordinator sessions;
    private final SubscriptionTable table;
    private final DeliveryDispatcher deliveries;

    SessionTransfer(
            StoredSessions registry,
            SessionCoordinator sessions,
            SubscriptionTable table,
            DeliveryDispatcher deliveries) {
        this.registry = registry;
        this.sessions = sessions;
        this.table = table;
        this.deliveries = deliveries;
    }

    public void addListener(Listener listener) {
        listeners.add(listener);
    }

    /** The client ids that this edge has claimed; a copy. */
    public List<String> clients() {
        return List.copyOf(sessions.claims.keySet());
    }

    /** Whether the client's session is on its way to or from this edge. */
    public boolean isMoving(String client) {
        OwnClaim own = sessions.claims.get(client);
        return own != null && !own.state().isOwned();
    }

    /** Returns a copy of the client's session, or empty if the client has no persistent session here. */
    public Optional<Snapshot> export(String client) {
        OwnClaim own = sessions.claims.get(client);
        Session session = own == null ? null : own.session;
        if (own == null || session == null || !session.isPersistent()) {
            return Optional.empty();
        }
        StoredQueue queue = StoredOutbox.toResume(session.outbox, deliveries.position());
        deliveries.events().retain(client, queue.getOffset(), deliveries.offsetOf(session.outbox));
        return Optional.of(new Snapshot(
                own.claim.getUser(), SessionEncoder.cursor(own, session, queue, null, table), table.ofClient(client)));
    }

    /** Adds the event state to the cursor of a session that was just exported. Linear in the state's size. */
    public SessionCursor withEvents(String client, Snapshot session) {
        long from = session.cursor().getQueue().getOffset();
        return SessionCursor.newBuilder(session.cursor())
                .setEvents(deliveries.events().export(client, from).orElse(null))
                .build();
    }

    /** Stores a session for the client to resume. The CONNACK then waits up to 5 s for {@link #release}. */
    public void offer(String client, EdgeId from, Snapshot session) {
        registry.find(client, OFFERED).ifPresent(before -> before.keys().forEach(sessions.writer::delete));
        put(
                client,
                OFFERED,
                SessionKey.CLAIM,
                Framing.encode(new SessionClaim(from.value(), session.user(), false, null)));
        session.subscriptions()
                .forEach(each ->
                        put(client, OFFERED, SubscriptionCodec.part(each.key()), SubscriptionCodec.encode(each)));
        put(client, OFFERED, SessionKey.CURSOR, Framing.encode(session.cursor()));
    }

    /** Sets the last cursor of a session that was offered. */
    public void release(String client, SessionCursor cursor) {
        put(
                client,
                OFFERED,
                SessionKey.CURSOR,
                Framing.encode(
                        SessionCursor.newBuilder(cursor).setReleased(true).build()));
    }

    /**
     * Disconnects a client that has connected to another edge, and removes its session here.
     *
     * @param resumed whether the session continues at the other edge
     */
    public void evict(String client, EdgeId to, boolean resumed) {
        List<String> claims = new ArrayList<>();
        registry.records(client).forEach(each -> claims.add(each.id()));
        if (claims.isEmpty()) {
            return;
        }
        claims.add(TAKEN);
        put(client, TAKEN, SessionKey.CLAIM, Framing.encode(new SessionClaim(to.value(), null, !resumed, null)));
        sessions.writer.afterCommit(() -> claims.stream()
                .flatMap(id -> registry.find(client, id).stream())
                .forEach(claim -> claim.keys().forEach(sessions.writer::delete)));
    }

    private void put(String client, String claim, String part, byte[] value) {
        sessions.writer.put(new SessionKey(client, claim, part), value);
    }
}
