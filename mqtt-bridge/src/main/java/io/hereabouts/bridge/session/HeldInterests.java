package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Keeps this edge's interests active for sessions that have moved to another edge, but still read this edge's
 * deliveries to catch up. The interests of a session are released when its new owner ends the session, or stores a
 * cursor that points into another edge's deliveries. Confined to the edge loop.
 */
final class HeldInterests {

    private final Peers peers;
    private final InstantSource monotonic;
    private final Subscriptions subscriptions;
    private final Map<String, List<Subscription>> byClient = new HashMap<>();

    HeldInterests(Peers peers, InstantSource monotonic, Subscriptions subscriptions) {
        this.peers = peers;
        this.monotonic = monotonic;
        this.subscriptions = subscriptions;
    }

    /** Keeps the interests of the client's present subscriptions active, even after the subscriptions are removed. */
    void hold(String client) {
        hold(client, subscriptions.table().ofClient(client));
    }

    /** Keeps the interests of these subscriptions active, in place of any that were kept for the client before. */
    private void hold(String client, List<Subscription> held) {
        held.forEach(subscription -> subscriptions.acquire(subscription, monotonic.millis()));
        release(client);
        byClient.put(client, held);
        update(client);
    }

    /**
     * Requests the interests of a session again after this edge has restarted, if the session's stored cursor points
     * into this edge's deliveries. The session's new edge may still be reading these deliveries.
     */
    void restore(String client) {
        peers.registry().claims(client).stream()
                .filter(this::readsThisEdge)
                .reduce((earlier, later) -> later)
                .ifPresent(stored -> hold(client, SubscriptionCodec.decode(stored)));
    }

    /** Releases the client's interests if no stored claim needs them any more. */
    void update(String client) {
        if (byClient.containsKey(client)) {
            List<StoredClaim> claims = peers.registry().claims(client);
            if (claims.isEmpty() || (claims.size() == 1 && !readsThisEdge(claims.get(0)))) {
                release(client);
            }
        }
    }

    void release(String client) {
        Objects.requireNonNullElse(byClient.remove(client), List.<Subscription>of())
                .forEach(subscriptions::release);
    }

    boolean isEmpty() {
        return byClient.isEmpty();
    }

    private boolean readsThisEdge(StoredClaim stored) {
        StoredQueue queue = stored.hasCursor() ? stored.cursor().getQueue() : null;
        return queue != null && queue.getEdge().equals(peers.self().value());
    }
}
