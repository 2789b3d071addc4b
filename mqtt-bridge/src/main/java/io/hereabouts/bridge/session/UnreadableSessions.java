package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import java.util.List;
import java.util.Optional;

/**
 * Keeps the sessions that {@linkplain StoredSessions#unreadable only another release can read} whole, or deletes them
 * for an operator. Performs no I/O. Confined to the edge loop.
 */
final class UnreadableSessions {

    private final Peers peers;
    private final SessionWriter writer;

    UnreadableSessions(Peers peers, SessionWriter writer) {
        this.peers = peers;
        this.writer = writer;
    }

    /**
     * Stores this edge's last checkpoint with an unreadable session that may be this edge's. Later checkpoints would
     * claim that the session needs none of the deliveries before them. Must be called as the edge starts.
     */
    void keepCheckpoint(String client) {
        String self = peers.self().value();
        String part = SessionKey.CHECKPOINT_PREFIX + self;
        List<String> claimIds = peers.registry().keys(client).stream()
                .map(SessionKey::claim)
                .distinct()
                .toList();
        for (String id : claimIds) {
            Optional<StoredClaim> stored = peers.registry().find(client, id);
            boolean isOfAnotherEdge = stored.filter(
                            claim -> !claim.isOrphan() && !claim.edge().equals(self))
                    .isPresent();
            if (!isOfAnotherEdge && stored.map(claim -> claim.part(part)).isEmpty()) {
                peers.checkpoint(self)
                        .ifPresent(last -> writer.put(new SessionKey(client, id, part), Framing.encode(last)));
            }
        }
    }

    /** Returns the checkpoint that {@link #keepCheckpoint} has stored with a session. */
    static Optional<EdgeCheckpoint> keptCheckpoint(StoredClaim stored) {
        return stored.part(SessionKey.CHECKPOINT_PREFIX + stored.edge(), EdgeCheckpoint.class);
    }

    /** Deletes all records of a client id if its session is unreadable, and returns whether it was. */
    boolean delete(String client) {
        boolean isUnreadable = peers.registry().unreadable(client).isPresent();
        if (isUnreadable) {
            peers.registry().keys(client).forEach(writer::delete);
        }
        return isUnreadable;
    }
}
