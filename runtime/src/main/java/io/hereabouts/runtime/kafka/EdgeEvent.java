package io.hereabouts.runtime.kafka;

import io.hereabouts.model.interest.EdgeId;

/** What a record of the Kafka topic {@code edges} is about. */
public record EdgeEvent(EdgeId edge, Kind kind) {

    /** Which of the edge's records it is. */
    public enum Kind {
        /** The edge, or another process that has its id, renewed the lease. */
        HEARTBEAT,
        /** The edge ended, or its lease expired. */
        LEASE_DELETED,
        /** A liveness check: the edge answers by renewing its lease. */
        PING,
        /** The removal of the edge has advanced or ended. */
        REMOVAL
    }
}
