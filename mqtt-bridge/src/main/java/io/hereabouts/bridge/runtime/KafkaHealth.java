package io.hereabouts.bridge.runtime;

import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Whether Kafka is known to be down: from the first write that it did not answer in time to the first that it did. A
 * record that Kafka refuses for what it is, such as its size, says nothing about the others; nor does a full buffer.
 * While it is down, the renewals of the edge's lease act as the probe. Thread-safe.
 */
final class KafkaHealth {

    private volatile boolean down;

    void succeeded() {
        if (down) {
            down = false;
        }
    }

    void failed(Exception why) {
        if (why instanceof RetriableException && !(why instanceof BufferExhaustedException)) {
            down = true;
        }
    }

    /** True while Kafka is known not to answer, or not in time. */
    public boolean isDown() {
        return down;
    }
}
