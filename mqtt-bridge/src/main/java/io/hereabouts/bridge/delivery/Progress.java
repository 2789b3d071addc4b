package io.hereabouts.bridge.delivery;

import io.hereabouts.model.interest.EdgeId;
import org.jspecify.annotations.Nullable;

/** Up to where an {@link Outbox} has been offered its copies. Owned by the edge's thread. */
final class Progress {

    /** Whose deliveries it follows. */
    EdgeId edge;

    /** It is offered nothing from before this offset. Advances only while it is catching up. */
    long offset;

    /** What it has had; null if its session began in this run of the edge. Advances only while it is catching up. */
    final @Nullable Watermarks seen;

    /** What it had had when it was restored. */
    final @Nullable Watermarks restored;

    /** Whether {@link CatchUp} reads for it, instead of the edge's consumer. */
    boolean catchingUp;

    /** When it began to catch up, in milliseconds since 1970: no other edge or run has sent it anything newer. */
    long resumedAt;

    /** @param seen null for a new session; a restored one has to catch up */
    Progress(EdgeId edge, long offset, @Nullable Watermarks seen) {
        this.edge = edge;
        this.offset = offset;
        this.seen = seen;
        this.restored = seen == null ? null : seen.copy();
        this.catchingUp = seen != null;
    }

    /** Whether the delivery is new to the outbox. */
    boolean accept(Routed routed) {
        if (routed.ref().offset() < offset) {
            return false;
        }
        return seen == null || (catchingUp ? seen.advance(routed.delivery()) : !seen.covers(routed.delivery()));
    }

    /** As {@link #accept}, for a copy of QoS 0: that comes from the edge's consumer even while it is catching up. */
    boolean acceptsLive(Routed routed) {
        return restored == null ? routed.ref().offset() >= offset : !restored.covers(routed.delivery());
    }

    /** @param consumed where the edge's consumer stands */
    LogPosition position(LogPosition consumed) {
        Watermarks own = seen == null ? new Watermarks() : seen;
        return catchingUp
                ? new LogPosition(edge, offset, own.copy())
                : new LogPosition(edge, Math.max(offset, consumed.offset()), own.merged(consumed.watermarks()));
    }
}
