package io.hereabouts.router;

import io.hereabouts.model.interest.EdgeId;

/**
 * Knows which edges have a Kafka topic, and which are alive. A send to a missing topic would stall a stream thread, so
 * nothing goes to an edge before its topic was seen. Thread-safe.
 */
interface EdgeTopics {

    /** The edge's topic, the same object each time. */
    EdgeTopic of(EdgeId edge);

    /**
     * Asks Kafka whether a topic that was not seen yet exists; at most once a second for each topic.
     *
     * @throws org.apache.kafka.common.errors.TimeoutException if Kafka does not answer in time
     */
    boolean checkExists(EdgeTopic topic);

    /** Whether the edge is alive: it has a lease that was renewed lately. */
    boolean isAlive(EdgeId edge);

    /**
     * Makes the next {@link #checkExists} query Kafka again: a new owner must not rely on answers from before it
     * loaded.
     */
    void clearNegativeCache();
}
