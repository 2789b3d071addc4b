package io.hereabouts.bridge.delivery;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.EdgeCheckpoint;

/**
 * A position in the deliveries of an edge.
 *
 * @param offset the offset of the next record
 * @param watermarks the deduplication state at that offset; must not be changed
 */
public record LogPosition(EdgeId edge, long offset, Watermarks watermarks) {

    /** The position up to which the edge's sessions, except the lagging ones, have acknowledged every copy. */
    public static LogPosition acknowledged(EdgeId edge, EdgeCheckpoint checkpoint) {
        return new LogPosition(
                edge, checkpoint.getAcknowledged(), Watermarks.of(checkpoint.getAcknowledgedWatermarks()));
    }

    /** The position at which the edge's consumer resumes after a restart. */
    public static LogPosition read(EdgeId edge, EdgeCheckpoint checkpoint) {
        return new LogPosition(edge, checkpoint.getRead(), Watermarks.of(checkpoint.getReadWatermarks()));
    }
}
