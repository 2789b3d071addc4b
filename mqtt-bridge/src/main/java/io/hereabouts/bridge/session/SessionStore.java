package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.runtime.Peers;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Where an edge's sessions are stored: the Kafka topic {@code sessions}, or the journal of a field edge. */
public interface SessionStore {
    /** Returns the stored sessions and checkpoints. After {@link #follow}, only the edge loop may use them. */
    Peers peers();

    /** Passes each new record to the consumer, on the edge loop, once the record is durable. */
    void follow(Consumer<ConsumerRecord<byte[], byte[]>> each);

    SessionLog openWriter();

    /** Returns the position up to which the previous run of this edge has read its deliveries. */
    default Optional<LogPosition> checkpoint() {
        Peers peers = peers();
        return peers.checkpoint(peers.self().value()).map(last -> LogPosition.read(peers.self(), last));
    }
}
