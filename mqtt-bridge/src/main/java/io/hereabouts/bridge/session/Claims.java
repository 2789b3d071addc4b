package io.hereabouts.bridge.session;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes sure that a client id has one session among all edges (MQTT 5 §3.1.4). An edge claims each client that
 * connects, in a Kafka topic whose order decides: the last claim of a client id has the session, and an edge that reads
 * another edge's claim after its own gives its session up. Until it has read its own claim, that claim is later than
 * everything it reads. No clocks are compared, and nothing waits for Kafka: what is claimed while Kafka is unavailable
 * gets into the topic, and into its order, later.
 *
 * <p>If a client id belongs to its user, the user who had it first keeps it: that user's edge reasserts its claim, and
 * the other edge yields. Knows only the clients that this edge has, one entry each. Time is milliseconds since any
 * point. Owned by the edge's thread.
 */
final class Claims {

    /** What is to be done; called on the caller's thread. */
    public interface Output {
        /** Write this claim of the client to the topic. */
        void claim(String client, Claim claim);

        /** Remove the claim of the client from the topic. */
        void withdraw(String client);

        /** Stop sending what is not in the topic yet about the client. */
        void cancel(String client);

        /** Another edge has taken the client over: this edge's session ends. */
        void surrender(String client, Claim mine, Claim to);
    }

    /** Stands for a session from before the edge started; real connections count from 1. */
    private static final long NO_CONNECTION = 0;

    private static final class Own {
        final Claim claim;
        /** Whether this edge has read its claim in the topic. */
        boolean confirmed;
        /** When the session ends; null while its client is connected. */
        @Nullable
        Long expiresAt;

        Own(Claim claim) {
            this.claim = claim;
        }

        boolean isOffline() {
            return expiresAt != null || claim.connection() == NO_CONNECTION;
        }
    }

    private final Claim.Holder holder;
    private final Output output;
    private final Map<String, Own> own = new HashMap<>();

    Claims(Claim.Holder holder, Output output) {
        this.holder = holder;
        this.output = output;
    }

    /**
     * The edge has started, and these clients have sessions from an earlier run. Claims those that no other edge has,
     * and withdraws this edge's claims to all other clients. To be called before a client connects.
     */
    public void restored(Collection<String> clients, StoredClaims earlier) {
        Set<String> others = new HashSet<>(earlier.ofThisEdge());
        for (String client : clients) {
            others.remove(client);
            if (!earlier.isElsewhere(client)) {
                claim(client, new Claim(holder, NO_CONNECTION, earlier.user(client), false));
            }
        }
        others.forEach(output::withdraw);
    }

    /** Clients that have a session but are not connected. */
    public List<String> offlineClients() {
        return own.entrySet().stream()
                .filter(claimed -> claimed.getValue().isOffline())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The session of a client that was not connected has ended. */
    public void sessionEnded(String client) {
        Own ended = own.get(client);
        if (ended != null && ended.isOffline()) {
            end(client);
        }
    }

    /** @param user the user that the client id belongs to; null: anybody may take it */
    public void connected(String client, long connection, @Nullable String user) {
        claim(client, new Claim(holder, connection, user, false));
    }

    private void claim(String client, Claim claim) {
        Own before = own.get(client);
        Own now = new Own(claim);
        if (before != null && before.claim.connection() == claim.connection()) {
            now.expiresAt = before.expiresAt;
        }
        own.put(client, now);
        output.claim(client, claim);
    }

    /** @param sessionExpirySeconds how long the session lasts from now on */
    public void disconnected(String client, long connection, long sessionExpirySeconds, long now) {
        Own ended = own.get(client);
        if (ended == null || ended.claim.connection() != connection) {
            return;
        }
        if (sessionExpirySeconds == 0) {
            end(client);
        } else {
            ended.expiresAt = now + sessionExpirySeconds * 1_000;
        }
    }

    /** Ends the claims of sessions that have expired. */
    public void tick(long now) {
        List<String> expired = new ArrayList<>();
        own.forEach((client, claim) -> {
            if (claim.expiresAt != null && claim.expiresAt <= now) {
                expired.add(client);
            }
        });
        expired.forEach(this::end);
    }

    private void end(String client) {
        own.remove(client);
        output.withdraw(client);
    }

    /**
     * The next record of the topic.
     *
     * @param received null if it says that nobody has the session
     */
    public void read(String client, @Nullable Claim received) {
        Own mine = own.get(client);
        if (mine == null) {
            return;
        }
        if (received != null && received.holder().equals(holder)) {
            mine.confirmed |= received.equals(mine.claim);
        } else if (mine.confirmed) {
            contested(client, mine, received);
        }
    }

    private void contested(String client, Own mine, @Nullable Claim received) {
        Claim claim = mine.claim;
        if (received == null || (received.connection() == NO_CONNECTION && claim.connection() != NO_CONNECTION)) {
            // whoever wrote this did not know of this edge's claim yet
            claim(client, claim);
        } else if (received.isOfAnotherUserThan(claim.user()) && !received.reasserted()) {
            claim(client, new Claim(holder, claim.connection(), claim.user(), true));
        } else {
            own.remove(client);
            output.cancel(client);
            output.surrender(client, claim, received);
        }
    }

    /** How many clients this edge claims. */
    public int size() {
        return own.size();
    }

    /** The edge stops, and with it all sessions. */
    public void end() {
        List.copyOf(own.keySet()).forEach(this::end);
    }

    /** Another process has this edge's id: forgets all claims, without withdrawing them. */
    public void abandon() {
        own.clear();
    }
}
