package io.hereabouts.bridge.session;

import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.outbox.StoredOutbox;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Moves sessions between field edges, which do not share a {@link SessionStore}. This class writes to the local store
 * the records that the other edge would have written to a shared store. {@link HandOver} then proceeds as it does
 * between ordinary edges. Wills are not moved. Confined to the edge loop.
 */
public final class SessionTransfer {
    /** The claim id under which an incoming session is stored, on behalf of the field edge that it comes from. */
    static final String OFFERED = "offered";

    /** The id of the claim that is written on behalf of the field edge to which a client has moved. */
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
        /**
         * Called when a client has been authenticated, before it gets a session. The listener can call {@link #offer}
         * now if the client has a session at another edge.
         */
        void connecting(ClientConnection.Request request);

        /** Returns whether the listener has yet to {@link #evict} a session of the client. */
        default boolean isRemoving(String client) {
            return false;
        }

        /** Called when a record of the client's session has been stored. */
        void changed(String client);
    }

    private final List<Listener> listeners = new ArrayList<>();

    /** The number of evictions that have not been stored yet, by client id. */
    private final Map<String, Integer> evictions = new HashMap<>();

    private final StoredSessions registry;
    private final OwnClaims claims;
    private final SessionWriter writer;
    private final SubscriptionTable table;
    private final DeliveryDispatcher deliveries;
    private final Events events;

    SessionTransfer(
            StoredSessions registry,
            OwnClaims claims,
            SessionWriter writer,
            SubscriptionTable table,
            DeliveryDispatcher deliveries,
            Events events) {
        this.registry = registry;
        this.claims = claims;
        this.writer = writer;
        this.table = table;
        this.deliveries = deliveries;
        this.events = events;
    }

    public void addListener(Listener listener) {
        listeners.add(listener);
    }

    void connecting(ClientConnection.Request request) {
        listeners.forEach(listener -> listener.connecting(request));
    }

    void changed(String client) {
        listeners.forEach(listener -> listener.changed(client));
    }

    /** Returns a copy of the client ids that this edge has claimed. */
    public List<String> clients() {
        return claims.all().stream().map(own -> own.client).toList();
    }

    /** Returns whether this edge is acquiring or releasing the client id. */
    public boolean isMoving(String client) {
        OwnClaim own = claims.get(client);
        return own != null && !own.state().isOwned();
    }

    /** Returns a copy of the client's session, or empty if the client has no persistent session here. */
    public Optional<Snapshot> export(String client) {
        OwnClaim own = claims.get(client);
        Session session = own == null ? null : own.session;
        if (own == null || session == null || !session.isPersistent()) {
            return Optional.empty();
        }
        StoredQueue queue = StoredOutbox.toResume(session.outbox, deliveries.position());
        events.retain(client, queue.getOffset(), deliveries.offsetOf(session.outbox));
        return Optional.of(new Snapshot(
                own.claim.getUser(),
                SessionEncoder.cursor(
                        session,
                        /* released= */ false,
                        queue,
                        null,
                        table.locations().last(client)),
                table.ofClient(client)));
    }

    /**
     * Returns the cursor of a session that {@link #export} has just returned, with the session's event state added.
     * Takes time in proportion to the size of that state.
     */
    public SessionCursor withEvents(String client, Snapshot session) {
        long from = session.cursor().getQueue().getOffset();
        return SessionCursor.newBuilder(session.cursor())
                .setEvents(events.export(client, from).orElse(null))
                .build();
    }

    /**
     * Stores a copy of a session from another edge, so that the client can resume it here. The client's CONNACK then
     * waits up to 5 s for {@link #release}.
     */
    public void offer(String client, EdgeId from, Snapshot session) {
        registry.find(client, OFFERED).ifPresent(before -> before.keys().forEach(writer::delete));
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

    /** Stores the last cursor of a session that was passed to {@link #offer}, so that the CONNACK can stop waiting. */
    public void release(String client, SessionCursor cursor) {
        put(
                client,
                OFFERED,
                SessionKey.CURSOR,
                Framing.encode(
                        SessionCursor.newBuilder(cursor).setReleased(true).build()));
    }

    /**
     * Disconnects a client that has connected to another edge, and removes its session here. Until that is stored, this
     * edge refuses the client with reason code 0x88.
     *
     * @param resumed whether the session continues at the other edge
     */
    public void evict(String client, EdgeId to, boolean resumed) {
        List<String> ids = new ArrayList<>();
        registry.records(client).forEach(each -> ids.add(each.id()));
        if (ids.isEmpty() || registry.unreadable(client).isPresent()) {
            return;
        }
        ids.add(TAKEN);
        put(client, TAKEN, SessionKey.CLAIM, Framing.encode(new SessionClaim(to.value(), null, !resumed, null)));
        evictions.merge(client, 1, Integer::sum);
        writer.afterCommit(() -> {
            ids.stream()
                    .flatMap(id -> registry.find(client, id).stream())
                    .forEach(claim -> claim.keys().forEach(writer::delete));
            evictions.computeIfPresent(client, (same, count) -> count == 1 ? null : count - 1);
        });
    }

    /**
     * Returns whether an eviction of the client has yet to begin or to be stored. The edge must refuse a CONNECT until
     * then. Otherwise the CONNECT would take the session back from the other edge, and the eviction would delete the
     * only copy.
     */
    boolean isRemoving(String client) {
        return evictions.containsKey(client) || listeners.stream().anyMatch(each -> each.isRemoving(client));
    }

    /** Returns whether {@link #evict} has begun to remove the client's session, and its records still exist. */
    public boolean isEvicted(String client) {
        return evictions.containsKey(client) || registry.find(client, TAKEN).isPresent();
    }

    private void put(String client, String claim, String part, byte[] value) {
        writer.put(new SessionKey(client, claim, part), value);
    }
}
