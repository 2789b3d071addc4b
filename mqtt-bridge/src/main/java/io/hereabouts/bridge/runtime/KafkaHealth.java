package io.hereabouts.bridge.runtime;

import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Tracks whether Kafka is down. Kafka counts as down from a write that times out until the next write that succeeds.
 * Other failures, such as an oversized record or a full buffer, do not count. During an outage, the renewals of the
 * edge's lease act as probes. Thread-safe.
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

    public boolean isDown() {
        return down;
    }
}
