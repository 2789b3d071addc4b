package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.RunId;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** The durable store of an edge's sessions: the Kafka topic {@code sessions}, or the journal of a field edge. */
public interface SessionStore {
    /** Returns the stored sessions and checkpoints. After {@link #follow}, only the edge loop may use them. */
    Peers peers();

    /** Returns the run under which this process writes its claims and checkpoints. */
    RunId run();

    /** Returns whether the store is known to be unavailable. Thread-safe. */
    boolean isDown();

    /** Passes each new record to the consumer, on the edge loop, once the record is durable. */
    void follow(Consumer<ConsumerRecord<byte[], byte[]>> each);

    SessionLog openWriter();

    /** Returns the position up to which this edge had read its deliveries before its restart; empty for a new edge. */
    default Optional<LogPosition> checkpoint() {
        Peers peers = peers();
        return peers.checkpoint(peers.self().value()).map(last -> LogPosition.read(peers.self(), last));
    }
}
