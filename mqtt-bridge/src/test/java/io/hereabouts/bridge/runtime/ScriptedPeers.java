package io.hereabouts.bridge.runtime;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** What an edge knows of the others, from checkpoints that the test writes. */
public final class ScriptedPeers {

    private final Peers peers;

    public ScriptedPeers(String self) {
        peers = new Peers(EdgeId.of(self), new StoredSessions());
    }

    public Peers peers() {
        return peers;
    }

    /** @param values changes the checkpoint of an edge that runs and has read nothing */
    public void checkpoint(String edge, UnaryOperator<EdgeCheckpoint.Builder> values) {
        EdgeCheckpoint empty = new EdgeCheckpoint("run", 0L, false, 0L, List.of(), 0L, List.of(), List.of(), List.of());
        byte[] value =
                Framing.encode(values.apply(EdgeCheckpoint.newBuilder(empty)).build());
        peers.registry()
                .apply(new ConsumerRecord<>(
                        "sessions", 0, 0, SessionKey.checkpoint(edge).bytes(), value));
        peers.heard(edge);
    }

    /** Lets rounds pass in which no other edge is heard. */
    public void rounds(int count) {
        for (int i = 0; i < count; i++) {
            peers.nextRound();
        }
    }
}
