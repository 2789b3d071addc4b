package io.hereabouts.cluster.lease;

import io.hereabouts.model.interest.EdgeId;

/** The meaning of one record of the Kafka topic {@code edges}: which edge it concerns, and what has happened. */
public record EdgeEvent(EdgeId edge, Kind kind) {

    /** The kinds of records that the Kafka topic {@code edges} contains about an edge. */
    public enum Kind {
        /** The lease on the edge id was renewed, by the edge or by another process that uses the same id. */
        HEARTBEAT,
        /** The lease was deleted, because the edge stopped or the lease expired. */
        LEASE_DELETED,
        /** A request to the edge to prove that it is alive. The edge answers by renewing its lease. */
        PING,
        /** The removal of the edge has entered a new {@link RemovalPhase}, or has ended. */
        REMOVAL
    }
}
