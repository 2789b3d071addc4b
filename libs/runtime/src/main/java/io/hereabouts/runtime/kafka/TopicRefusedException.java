package io.hereabouts.runtime.kafka;

import org.apache.kafka.common.KafkaException;

/**
 * Thrown if Kafka refuses to create, change or delete a Kafka topic, or refuses its first write. The message names the
 * Kafka topic, Kafka's reason, and the remedy if one is known.
 */
public final class TopicRefusedException extends KafkaException {

    private static final long serialVersionUID = 1L;

    public TopicRefusedException(String message) {
        super(message);
    }
}
