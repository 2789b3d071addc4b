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
 * Chooses the sessions of silent edges that this edge is to claim; rendezvous hashing shares them out. Their edge gets
 * {@code adoptAfter} to return, since its messages without entity do not move; less if a will is due. Owned by the
 * edge's thread.
 */
final class Adoption {

    /** As long as routers take an edge for alive by default. */
    private static final Duration WILL_SILENCE = Duration.ofSeconds(30);

    private static final int MAX_PER_ROUND = 1_000;

    /** All sessions are looked at so often in any case: a claim may be of an edge that has no checkpoint. */
    private static final int ROUNDS_PER_SWEEP = 60;

    private final Peers peers;
    private final InstantSource clock;
    private final Duration adoptAfter;
    private long rounds;

    /** The edges that were down at the last look, and had no sessions. */
    private Set<String> vacant = Set.of();

    Adoption(Peers peers, InstantSource clock, Duration adoptAfter) {
        this.peers = peers;
        this.clock = clock;
        this.adoptAfter = adoptAfter;
    }

    /** The claims to be succeeded now. To be called once in a round; linear in the sessions while one that is down has any. */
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
