package io.hereabouts.bridge.delivery;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.EdgeCheckpoint;

/**
 * A place in the deliveries of an edge.
 *
 * @param offset of the next record
 * @param watermarks what has been seen before it; not to be changed
 */
public record LogPosition(EdgeId edge, long offset, Watermarks watermarks) {

    /** Up to where the edge's sessions that are not lagging have acknowledged everything. */
    public static LogPosition acknowledged(EdgeId edge, EdgeCheckpoint checkpoint) {
        return new LogPosition(
                edge, checkpoint.getAcknowledged(), Watermarks.of(checkpoint.getAcknowledgedWatermarks()));
    }

    /** Where the edge resumes after a restart. */
    public static LogPosition read(EdgeId edge, EdgeCheckpoint checkpoint) {
        return new LogPosition(edge, checkpoint.getRead(), Watermarks.of(checkpoint.getReadWatermarks()));
    }
}
