package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.bridge.will.Wills;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.schemas.avro.SessionCursor;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Chooses the sessions that this edge adopts from edges that have stopped writing checkpoints. Rendezvous hashing
 * divides these sessions among the running edges. Adoption begins only after an edge has been silent for
 * {@code adoptAfter}, so that a restart does not move all its sessions. A session whose will is due is adopted sooner,
 * so that the will is published. Confined to the edge loop.
 */
final class Adoption {

    /**
     * The time for which an edge must be silent before its sessions with due wills are adopted. It equals the default
     * of {@code router.edge-timeout}.
     */
    private static final Duration WILL_SILENCE = Duration.ofSeconds(30);

    private static final int MAX_PER_ROUND = 1_000;

    private static final int MAX_EXAMINED_PER_ROUND = 10_000;

    private final Peers peers;
    private final InstantSource clock;
    private final Duration adoptAfter;

    /** The client ids of failed edges that remain to be examined. One pass over them can take several rounds. */
    private final Deque<String> unexamined = new ArrayDeque<>();

    Adoption(Peers peers, InstantSource clock, Duration adoptAfter) {
        this.peers = peers;
        this.clock = clock;
        this.adoptAfter = adoptAfter;
    }

    /**
     * Returns the claims of the sessions that this edge should adopt now. Must be called once per round. Examines only
     * the sessions of edges that are down.
     */
    List<StoredClaim> due() {
        StoredSessions registry = peers.registry();
        if (unexamined.isEmpty()) {
            for (String edge : registry.owningEdges()) {
                if (peers.isSilent(edge, adoptAfter) || peers.isDown(edge, WILL_SILENCE)) {
                    unexamined.addAll(registry.clientsOf(edge));
                }
            }
        }
        List<StoredClaim> due = new ArrayList<>();
        for (int i = 0; i < MAX_EXAMINED_PER_ROUND && due.size() < MAX_PER_ROUND && !unexamined.isEmpty(); i++) {
            registry.owner(unexamined.remove())
                    .filter(owner -> registry.unreadable(owner.client()).isEmpty())
                    .filter(owner -> peers.isSilent(owner.edge(), adoptAfter)
                            || (peers.isDown(owner.edge(), WILL_SILENCE) && hasDueWill(owner)))
                    .filter(owner -> peers.isChosen(Rendezvous.hash(owner.client()), any -> true))
                    .ifPresent(due::add);
        }
        return due;
    }

    private boolean hasDueWill(StoredClaim owner) {
        StoredClaim stored = peers.registry().lastWithCursor(owner.client(), "").orElse(null);
        return stored != null
                && ClientWill.decode(stored).stream().anyMatch(will -> {
                    SessionCursor cursor = stored.cursor();
                    return Wills.due(
                                    will,
                                    peers.registry().disconnectedAt(stored, cursor, clock.millis()),
                                    cursor.getExpiryInterval())
                            <= clock.millis();
                });
    }
}
