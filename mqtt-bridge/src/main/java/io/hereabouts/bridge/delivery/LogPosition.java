package io.hereabouts.bridge.delivery;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.EdgeCheckpoint;

/**
 * A position in the deliveries of an edge.
 *
 * @param offset the offset of the next record
 * @param leaderEpoch the leader epoch of the record before that offset, or {@link #UNKNOWN_EPOCH}
 * @param watermarks the deduplication state at that offset; must not be changed
 */
public record LogPosition(EdgeId edge, long offset, int leaderEpoch, Watermarks watermarks) {

    public static final int UNKNOWN_EPOCH = -1;

    /** Creates a position whose leader epoch is unknown. */
    public LogPosition(EdgeId edge, long offset, Watermarks watermarks) {
        this(edge, offset, UNKNOWN_EPOCH, watermarks);
    }

    /**
     * Returns the position in a checkpoint up to which the edge's clients have acknowledged every copy. This position
     * does not apply to lagging sessions, whose cursors list their copies.
     */
    public static LogPosition acknowledged(EdgeId edge, EdgeCheckpoint checkpoint) {
        return new LogPosition(
                edge, checkpoint.getAcknowledged(), Watermarks.of(checkpoint.getAcknowledgedWatermarks()));
    }

    /** Returns the position in a checkpoint up to which the cursors that follow the checkpoint list every copy. */
    public static LogPosition listed(EdgeId edge, EdgeCheckpoint checkpoint) {
        return new LogPosition(edge, checkpoint.getListed(), Watermarks.of(checkpoint.getListedWatermarks()));
    }

    /** Returns the position in a checkpoint at which the edge's consumer resumes after a restart. */
    public static LogPosition read(EdgeId edge, EdgeCheckpoint checkpoint) {
        return new LogPosition(
                edge,
                checkpoint.getRead(),
                checkpoint.getReadLeaderEpoch(),
                Watermarks.of(checkpoint.getReadWatermarks()));
    }

    /** Returns the earlier of two positions in the same log. */
    public LogPosition atMost(LogPosition limit) {
        return limit.offset < offset ? limit : this;
    }
}
