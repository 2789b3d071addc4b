package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.schemas.kafka.SessionKey;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** This edge's claims, by client id. Only {@link HandOver} adds and removes claims. Confined to the edge loop. */
final class OwnClaims {

    private final Peers peers;
    private final RunId run;
    private final InstantSource clock;
    private final Map<String, OwnClaim> byClient = new LinkedHashMap<>();
    private long lastNumber;

    OwnClaims(Peers peers, RunId run, InstantSource clock) {
        this.peers = peers;
        this.run = run;
        this.clock = clock;
    }

    /** Returns a claim id that no edge has used before. */
    String nextId() {
        return run.value() + "." + ++lastNumber;
    }

    void add(OwnClaim own) {
        byClient.put(own.client, own);
    }

    void remove(String client) {
        byClient.remove(client);
    }

    @Nullable
    OwnClaim get(String client) {
        return byClient.get(client);
    }

    /** Returns an equal key, which shares its strings with the claim if that claim is of this edge. */
    SessionKey deduplicate(SessionKey key) {
        OwnClaim own = get(key.client());
        return own != null && own.id.equals(key.claim()) ? own.key(key.part()) : key;
    }

    Optional<Session> session(String client) {
        return Optional.ofNullable(get(client)).map(own -> own.session);
    }

    /** Returns a view of the claims, the oldest first. */
    Collection<OwnClaim> all() {
        return Collections.unmodifiableCollection(byClient.values());
    }

    boolean isEmpty() {
        return byClient.isEmpty();
    }

    /**
     * Returns whether the client id is owned by a different user, at this edge or any other.
     *
     * @param user null if ownership is not enforced, in which case the result is false
     */
    boolean belongsToAnother(String client, @Nullable String user) {
        OwnClaim own = get(client);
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
}
