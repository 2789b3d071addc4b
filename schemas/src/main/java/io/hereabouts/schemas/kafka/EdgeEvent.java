package io.hereabouts.schemas.kafka;

import io.hereabouts.model.interest.EdgeId;

/** What a record of the Kafka topic {@code edges} is about. */
public record EdgeEvent(EdgeId edge, Kind kind) {

    /** Which of the edge's records it is. */
    public enum Kind {
        /** The edge, or another process that has its id, said that it lives. */
        HEARTBEAT,
        /** The edge ended, or was taken for gone. */
        LEASE_DELETED,
        /** Somebody asks whether the edge lives. */
        PING,
        /** The removal of the edge went on, or has ended. */
        REMOVAL
    }
}
