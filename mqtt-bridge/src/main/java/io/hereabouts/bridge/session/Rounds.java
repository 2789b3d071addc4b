package io.hereabouts.bridge.session;

import io.hereabouts.bridge.outbox.Parking;
import io.hereabouts.bridge.runtime.Peers;
import java.time.Duration;

/**
 * Does the work that is due once in every <em>round</em> of one second. A round ends with a commit. The edge judges
 * other edges only when it has read that commit back, because it has then read their earlier checkpoints too. Confined
 * to the edge loop.
 */
final class Rounds {

    private final Peers peers;
    private final SessionCoordinator coordinator;
    private final SessionWriter writer;
    private final Checkpoints checkpoints;
    private final Adoption adoption;
    private final Parking parking;
    private final long roundsPerCleanUp;
    private long rounds;

    Rounds(
            Peers peers,
            SessionCoordinator coordinator,
            SessionWriter writer,
            Checkpoints checkpoints,
            Adoption adoption,
            Parking parking,
            Duration cleanUp) {
        this.peers = peers;
        this.coordinator = coordinator;
        this.writer = writer;
        this.checkpoints = checkpoints;
        this.adoption = adoption;
        this.parking = parking;
        this.roundsPerCleanUp = cleanUp.dividedBy(Peers.ROUND);
    }

    /** Ends the sessions that have expired, and schedules a checkpoint. Must be called every {@link Peers#ROUND}. */
    void end() {
        coordinator.endExpired();
        writer.endRound();
    }

    /** Continues when Kafka has stored the checkpoint that ends a round. */
    void ended() {
        peers.nextRound();
        coordinator.advanceAcquiring();
        if (coordinator.isDraining()) {
            return;
        }
        adoption.due().forEach(coordinator::adopt);
        if (++rounds % roundsPerCleanUp == 0) {
            checkpoints.deleteUnneededDeliveries(parking.lowestNeeded());
            parking.check();
        }
    }
}
