package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A session's position in the deliveries, and its deduplication state. Together they decide whether a delivery is new
 * to the session's {@link Outbox}. Owned by the edge loop.
 */
final class SessionProgress {

    /**
     * The edge whose deliveries the session reads. After a move, this is the old edge until the session passes its cut.
     */
    EdgeId edge;

    /**
     * The offset in the deliveries of {@link #edge} below which the session has processed everything. While the session
     * is in a cohort, the cohort's offset applies instead. Once the session has caught up, this field no longer
     * advances, and the position of the edge's consumer applies if it is higher.
     */
    long offset;

    /**
     * The cohort with which the session catches up; null if the session is not catching up or has not begun to read.
     */
    @Nullable
    Cohort cohort;

    /** The offset at which a moved session leaves its old edge's deliveries; empty while that offset is unknown. */
    OptionalLong cut = OptionalLong.empty();

    /**
     * The highest offset in each partition of {@code publications} that the session has processed, for deduplication.
     * These offsets advance only while the session is catching up. Null if the session is new, and was not restored.
     */
    private @Nullable Watermarks seen;

    /**
     * The value that {@link #seen} had when the session was restored. Null if the session is new, and was not restored.
     */
    final @Nullable Watermarks restored;

    /**
     * True while the session gets its copies from {@link CatchUp} and not from the edge's consumer. There are two
     * exceptions that the consumer still supplies: copies of shared subscriptions, and QoS 0 copies unless the session
     * subscribes to events.
     */
    boolean catchingUp;

    /**
     * The time at which the session was restored, in milliseconds since 1970. The edge that had the session before
     * cannot have sent the client a delivery that Kafka appended after this time.
     */
    long resumedAt;

    /**
     * Creates the progress of a session that starts at this offset of the edge's deliveries.
     *
     * @param seen the stored watermarks of a restored session, which then has to catch up; null for a new session
     */
    SessionProgress(EdgeId edge, long offset, @Nullable Watermarks seen) {
        this.edge = edge;
        this.offset = offset;
        this.seen = seen;
        this.restored = seen;
        this.catchingUp = seen != null;
    }

    private long nextOffset() {
        return cohort == null ? offset : cohort.offset;
    }

    /** Returns whether the delivery is new to the session. While catching up, also records the delivery as seen. */
    boolean accept(Routed routed) {
        if (routed.ref().offset() < nextOffset()) {
            return false;
        }
        if (catchingUp && seen != null && seen.equals(restored)) {
            // Many sessions share the restored watermarks, so these are copied before their first change.
            seen = seen.copy();
        }
        return seen == null || (catchingUp ? seen.advance(routed.delivery()) : !seen.covers(routed.delivery()));
    }

    /** See {@link Outboxes#passedBy}. The caller must not change the result. */
    Watermarks seen() {
        return seen == null ? new Watermarks() : seen;
    }

    /** See {@link Outboxes#hasPassed}. */
    boolean hasPassed(SourcePosition publication, long deliveryOffset) {
        return seen != null
                && !catchingUp
                && (deliveryOffset < offset
                        || seen.covers(publication.generation(), publication.partition(), publication.offset()));
    }

    /**
     * Returns whether a QoS 0 delivery is new to the session. This test is separate from {@link #accept}, because a
     * session gets its QoS 0 copies from the edge's consumer even while it is catching up.
     */
    boolean acceptsLive(Routed routed) {
        return restored == null ? routed.ref().offset() >= offset : !restored.covers(routed.delivery());
    }

    /**
     * Returns the position in the deliveries up to which the session's copies have been queued.
     *
     * @param consumed the position of the edge's consumer, which applies once the session has caught up
     */
    LogPosition position(LogPosition consumed) {
        Watermarks own = seen();
        return catchingUp
                ? new LogPosition(edge, nextOffset(), own.copy())
                : new LogPosition(edge, Math.max(offset, consumed.offset()), own.merged(consumed.watermarks()));
    }
}
