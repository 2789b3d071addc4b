package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.Peers;

/**
 * Does the work that is due once in every <em>round</em> of one second. A round ends with a commit. The edge judges
 * other edges only when it has read that commit back, because it has then read their earlier checkpoints too. Confined
 * to the edge loop.
 */
final class Rounds {

    /** The number of rounds between two deletions of old records from the edge's Kafka topic of deliveries. */
    private static final int ROUNDS_PER_DELETION = 60;

    private final Peers peers;
    private final SessionCoordinator coordinator;
    private final SessionWriter writer;
    private final Checkpoints checkpoints;
    private final Adoption adoption;
    private long rounds;

    Rounds(
            Peers peers,
            SessionCoordinator coordinator,
            SessionWriter writer,
            Checkpoints checkpoints,
            Adoption adoption) {
        this.peers = peers;
        this.coordinator = coordinator;
        this.writer = writer;
        this.checkpoints = checkpoints;
        this.adoption = adoption;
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
        if (++rounds % ROUNDS_PER_DELETION == 0) {
            checkpoints.deleteUnneededDeliveries();
        }
    }
}
