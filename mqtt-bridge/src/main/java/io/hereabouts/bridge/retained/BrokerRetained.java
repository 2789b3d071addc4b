package io.hereabouts.bridge.retained;

import java.util.concurrent.CompletionStage;

/**
 * The messages that the broker retains itself: those that have not passed Kafka. A topic name has one retained message
 * without entity, so each of these replaces the edge's, or is replaced by it. Thread-safe; nothing blocks.
 */
public interface BrokerRetained {

    /**
     * Removes the message of a topic name, unless it was published later than this. Never fails.
     *
     * @param time milliseconds since 1970
     * @return completes with whether a later one stays
     */
    CompletionStage<Boolean> removeUpTo(String topic, long time);
}
