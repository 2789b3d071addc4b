package io.hereabouts.bridge.session;

import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.kafka.SessionKey;
import org.jspecify.annotations.Nullable;

/** This edge's claim of a client id, and the session under it. Owned by the edge's thread. */
final class OwnClaim {

    enum Phase {
        /** The edge has not read its claim in Kafka yet. */
        CLAIMING,
        /** It waits for the last cursor of the edge before it. */
        ACQUIRING,
        OWNED,
        /** A later claim has won; the edge finishes what is on its way to Kafka. */
        RELEASING,
        /** Nothing more is written under it. */
        GONE
    }

    final String client;
    final String id;

    /** What Kafka has under it, or is about to have. */
    final WrittenSession written = new WrittenSession();

    SessionClaim claim;
    Phase phase = Phase.CLAIMING;
    long acquiringSince;

    /** Whether the claim lost at once, to another user or to a client that came before an adoption. */
    boolean isVoid;

    /** Null before a session is restored or begun, and after its end. */
    @Nullable
    Session session;

    OwnClaim(String client, String id, SessionClaim claim) {
        this.client = client;
        this.id = id;
        this.claim = claim;
    }

    SessionKey key(String part) {
        return new SessionKey(client, id, part);
    }
}
