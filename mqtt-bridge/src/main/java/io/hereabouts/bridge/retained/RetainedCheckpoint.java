package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.Set;

/**
 * The point up to which an edge has offered all {@linkplain RetainedCandidate candidates} to its sessions. The
 * watermarks must not be changed.
 *
 * @param records the positions in the Kafka topic {@code retained}; see {@link #recordAt}
 * @param slices the positions in the Kafka topic {@code filters}
 * @param searches the highest {@link RetainedRequest#searchNumber} whose messages have all been offered
 * @param entered the neighborhoods that an entity had entered within the grace period
 */
record RetainedCheckpoint(Watermarks records, Watermarks slices, long searches, Set<NeighborhoodId> entered) {

    static final RetainedCheckpoint NONE = new RetainedCheckpoint(new Watermarks(), new Watermarks(), 0, Set.of());

    /** Returns the position of a record of the Kafka topic {@code retained}, which has no generations. */
    static SourcePosition recordAt(int partition, long offset) {
        return new SourcePosition(/* generation= */ 0, partition, offset);
    }
}
