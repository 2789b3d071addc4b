package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.DeliveryDispatcher;
import io.hereabouts.bridge.delivery.StoredOutbox;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionCodec;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.session.SessionRegistry;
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
 * Moves sessions between edges that share no {@link SessionStore}, as field edges do. It writes what the other edge
 * would have written to a common one, and {@link HandOver} does the rest. Wills do not move. Owned by the edge's
 * thread.
 */
public final class SessionTransfer {
    /** The ids of the claims that stand for another edge. */
    static final String OFFERED = "offered";

    /** The id of the claim that stands for the edge to which a session goes. */
    static final String TAKEN = "taken";

    /**
     * A session that outlives its connection.
     *
     * @param user null if anybody may take the client id
     * @param cursor its queue is a place in the deliveries, and lists no copies; see {@link StoredOutbox#toResume}
     */
    public record Snapshot(@Nullable String user, SessionCursor cursor, List<Subscription> subscriptions) {}

    /** Notified on the edge's thread. */
    public interface Listener {
        /** A client has been authenticated; this is the time to {@link #offer} its session. */
        void connecting(ClientConnection.Request request);

        /** Something of the client's session has been stored. */
        void changed(String client);
    }

    final List<Listener> listeners = new ArrayList<>();
    private final SessionRegistry registry;
    private final SessionCoordinator sessions;
    private final SubscriptionTable table;
    private final DeliveryDispatcher deliveries;

    SessionTransfer(
            SessionRegistry registry,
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

    /** The client's session as it is now; empty if it has none here that outlives its connection. */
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

    /** The cursor of a session that has just been exported, with its event state. Linear in that. */
    public SessionCursor withEvents(String client, Snapshot session) {
        long from = session.cursor().getQueue().getOffset();
        return SessionCursor.newBuilder(session.cursor())
                .setEvents(deliveries.events().export(client, from).orElse(null))
                .build();
    }

    /** Makes it the session that the client resumes. That waits some seconds for {@link #release}. */
    public void offer(String client, EdgeId from, Snapshot session) {
        registry.find(client, OFFERED).ifPresent(before -> before.keys().forEach(sessions.writer::delete));
        put(
                client,
                OFFERED,
                SessionKey.CLAIM,
                Framing.encode(new SessionClaim(from.value(), session.user(), false, null)));
        session.subscriptions()
                .forEach(each -> put(client, OFFERED, SubscriptionCodec.part(each), SubscriptionCodec.encode(each)));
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
     * Another edge has the client id: ends its connection and forgets its session, if there is one.
     *
     * @param resumed false if the session ends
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
