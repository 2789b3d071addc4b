package io.hereabouts.runtime.kafka;

/** The phase of the removal of an edge whose lease has expired. */
public enum RemovalPhase {
    /**
     * Its lease, interests and subscriptions are being removed; a process that starts with its id waits, some seconds.
     */
    WITHDRAWING,
    /**
     * Resolvers and routers have yet to consume the tombstones. A process that starts now with its id ends the removal.
     */
    WAITING,
    /** Its Kafka topic is being deleted; a process that starts with its id waits, some seconds. */
    DELETING;

    /** True if a process must not start now. */
    public boolean isExclusive() {
        return this != WAITING;
    }
}
