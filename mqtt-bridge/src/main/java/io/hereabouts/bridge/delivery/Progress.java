package io.hereabouts.bridge.delivery;

import io.hereabouts.model.interest.EdgeId;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The position up to which an {@link Outbox} has been offered its copies. Owned by the edge loop. */
final class Progress {

    /** The edge whose deliveries the session follows. */
    EdgeId edge;

    /** The session is offered no record before this offset. While it is in a cohort, the cohort's offset applies. */
    long offset;

    /** Null unless the session is catching up and has begun to read. */
    @Nullable
    Cohort cohort;

    /** The offset at which a session that has moved here leaves its old edge's log; empty while that is unknown. */
    OptionalLong cut = OptionalLong.empty();

    /**
     * The publications that the session has been offered; null if the session began in this run of the edge. Advances
     * only while the session is catching up.
     */
    final @Nullable Watermarks seen;

    /** The publications that the session had already been offered when it was restored. */
    final @Nullable Watermarks restored;

    /** Whether {@link CatchUp} reads for the session, instead of the edge's consumer. */
    boolean catchingUp;

    /** When the session was restored, in milliseconds since 1970. No other edge or run has sent it a newer record. */
    long resumedAt;

    /** @param seen null for a new session; a restored one has to catch up */
    Progress(EdgeId edge, long offset, @Nullable Watermarks seen) {
        this.edge = edge;
        this.offset = offset;
        this.seen = seen;
        this.restored = seen == null ? null : seen.copy();
        this.catchingUp = seen != null;
    }

    private long nextOffset() {
        return cohort == null ? offset : cohort.offset;
    }

    /** Whether the delivery is new to the outbox. */
    boolean accept(Routed routed) {
        if (routed.ref().offset() < nextOffset()) {
            return false;
        }
        return seen == null || (catchingUp ? seen.advance(routed.delivery()) : !seen.covers(routed.delivery()));
    }

    /** Whether a copy of QoS 0 is new. The edge's consumer offers such copies even to a session that is catching up. */
    boolean acceptsLive(Routed routed) {
        return restored == null ? routed.ref().offset() >= offset : !restored.covers(routed.delivery());
    }

    /** @param consumed where the edge's consumer stands */
    LogPosition position(LogPosition consumed) {
        Watermarks own = seen == null ? new Watermarks() : seen;
        return catchingUp
                ? new LogPosition(edge, nextOffset(), own.copy())
                : new LogPosition(edge, Math.max(offset, consumed.offset()), own.merged(consumed.watermarks()));
    }
}
