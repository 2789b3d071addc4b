package io.hereabouts.cluster.lease;

/** The phases in which a resolver removes an edge whose lease has expired, in their order. */
public enum RemovalPhase {
    /**
     * The lease, the interests and the subscriptions of the edge are being deleted. A process that starts with the same
     * edge id waits for the end of this phase, which takes a few seconds.
     */
    WITHDRAWING,
    /**
     * The removal waits until resolvers and routers have consumed the tombstones of the edge's interests. A process
     * that starts with the same edge id during this phase cancels the removal.
     */
    WAITING,
    /**
     * The Kafka topic with the deliveries of the edge is being deleted. A process that starts with the same edge id
     * waits for the end of this phase, which takes a few seconds.
     */
    DELETING;

    /**
     * Returns whether a process with the id of the removed edge must wait until this phase has ended before it starts.
     */
    public boolean isExclusive() {
        return this != WAITING;
    }
}
