package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.runtime.Peers;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Where an edge's sessions are stored: the Kafka topic {@code sessions}, or the journal of a field edge. */
public interface SessionStore {
    /** What it held at the start; for the edge's thread once it is followed. */
    Peers peers();

    /** Passes each further record on, on the edge's thread, when it is durable. */
    void follow(Consumer<ConsumerRecord<byte[], byte[]>> each);

    SessionLog openWriter();

    /** Where the last run of this edge has left its deliveries. */
    default Optional<LogPosition> checkpoint() {
        Peers peers = peers();
        return peers.checkpoint(peers.self().value()).map(last -> LogPosition.read(peers.self(), last));
    }
}
