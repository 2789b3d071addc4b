package io.hereabouts.bridge.runtime;

import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** An edge's view of the other edges, built from checkpoints that the test supplies. */
public final class ScriptedPeers {

    private final Peers peers;

    public ScriptedPeers(String self) {
        peers = new Peers(EdgeId.of(self), new StoredSessions());
    }

    public Peers peers() {
        return peers;
    }

    /**
     * Applies a checkpoint of another edge, as if it had been read from Kafka.
     *
     * @param values changes the default checkpoint, which is that of a running edge that has read nothing
     */
    public void checkpoint(String edge, UnaryOperator<EdgeCheckpoint.Builder> values) {
        EdgeCheckpoint empty = new EdgeCheckpoint(
                "run", 0L, false, 0L, List.of(), 0L, List.of(), 0L, 0, List.of(), List.of(), List.of());
        byte[] value =
                Framing.encode(values.apply(EdgeCheckpoint.newBuilder(empty)).build());
        peers.registry()
                .apply(new ConsumerRecord<>(
                        "sessions", 0, 0, SessionKey.checkpoint(edge).bytes(), value));
        peers.heard(edge);
    }

    /** Advances by the given number of rounds, in which no other edge writes a checkpoint. */
    public void rounds(int count) {
        for (int i = 0; i < count; i++) {
            peers.nextRound();
        }
    }
}
