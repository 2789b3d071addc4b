package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.bridge.will.Wills;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.runtime.session.StoredClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Chooses the sessions that this edge adopts from silent edges. Rendezvous hashing divides the sessions among the
 * running edges. A silent edge gets {@code adoptAfter} to return, so that a restart does not move all its sessions. A
 * session with a due will is adopted sooner. Confined to the edge loop.
 */
final class Adoption {

    /** The silence after which a due will is adopted. By default, routers give up on an edge after as long. */
    private static final Duration WILL_SILENCE = Duration.ofSeconds(30);

    private static final int MAX_PER_ROUND = 1_000;

    /** How often all sessions are scanned in any case, to find the claims of edges that have no checkpoint. */
    private static final int ROUNDS_PER_SWEEP = 60;

    private final Peers peers;
    private final InstantSource clock;
    private final Duration adoptAfter;
    private long rounds;

    /** The edges that were down and had no sessions at the last scan. */
    private Set<String> vacant = Set.of();

    Adoption(Peers peers, InstantSource clock, Duration adoptAfter) {
        this.peers = peers;
        this.clock = clock;
        this.adoptAfter = adoptAfter;
    }

    /**
     * Returns the claims to adopt now. Must be called once per round. Scans all sessions for as long as an edge that is
     * down owns a session.
     */
    List<StoredClaim> due() {
        Set<String> down = new HashSet<>(peers.registry().checkpoints().keySet());
        down.removeIf(peers::isResponsive);
        if (++rounds % ROUNDS_PER_SWEEP != 0 && vacant.containsAll(down)) {
            vacant = down;
            return List.of();
        }
        List<StoredClaim> owners = peers.registry().clients().stream()
                .flatMap(client -> peers.registry().owner(client).stream())
                .toList();
        owners.forEach(owner -> down.remove(owner.edge()));
        vacant = down;
        return owners.stream()
                .filter(owner -> peers.isSilent(owner.edge(), adoptAfter)
                        || (peers.isDown(owner.edge(), WILL_SILENCE) && hasDueWill(owner)))
                .filter(owner -> peers.isChosen(Rendezvous.hash(owner.client()), any -> true))
                .limit(MAX_PER_ROUND)
                .toList();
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
