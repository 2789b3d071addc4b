package io.hereabouts.router;

import io.hereabouts.model.interest.EdgeId;

/**
 * Tells the router whether an edge is alive, and whether the Kafka topic for its deliveries exists. The router writes
 * to an edge only after it has seen that Kafka topic, because a send to a missing topic would block the stream thread.
 * Thread-safe.
 */
interface EdgeTopics {

    /** Returns the Kafka topic for the deliveries of an edge. Every call for the same edge returns the same object. */
    EdgeTopic of(EdgeId edge);

    /**
     * Returns whether the Kafka topic of an edge exists, and asks Kafka unless the topic is already known to exist. A
     * negative answer is cached for 1 s.
     *
     * @throws org.apache.kafka.common.errors.TimeoutException if Kafka does not answer in time
     */
    boolean checkExists(EdgeTopic topic);

    /** Returns whether an edge has renewed its lease within {@code router.edge-timeout}. */
    boolean isAlive(EdgeId edge);

    /**
     * Discards the cached answers that Kafka topics are missing, so that the next {@link #checkExists} asks Kafka
     * again. A task calls this after loading its partition, because it may have loaded the interests of an edge that is
     * newer than these answers.
     */
    void clearNegativeCache();
}
