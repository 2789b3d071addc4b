package io.hereabouts.router;

import io.hereabouts.model.index.DirectInterests;

/** Keeps the direct interests of a router up to date with the Kafka topic {@code interests}. Thread-safe. */
interface InterestFeed {

    /** The direct interests that have been read so far; always the same instance. */
    DirectInterests interests();

    /**
     * Waits until all records before an offset of a partition have been applied to {@link #interests}.
     *
     * @throws org.apache.kafka.common.errors.TimeoutException if that takes too long
     */
    void await(int partition, long endOffset);

    /**
     * Waits until all records that Kafka acknowledged before this call have been applied to {@link #interests}.
     *
     * @throws org.apache.kafka.common.errors.TimeoutException if that takes too long
     */
    void awaitEnd();
}
