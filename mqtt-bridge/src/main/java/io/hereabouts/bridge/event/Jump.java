package io.hereabouts.bridge.event;

import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.StoredJump;
import io.hereabouts.schemas.avro.WaitingDelivery;

/**
 * A fix of a {@link Track} that waits by the {@link StrayRule}, with the delivery that would report its events. It is
 * stored with the session. Times are milliseconds since 1970. Confined to the edge loop.
 */
final class Jump {

    /** The size of the largest publication that waits. A larger one counts at once, so that pages stay small. */
    static final int MAX_PUBLICATION_BYTES = 64 << 10;

    private static final int BYTES = 400;

    /** {@link TrackLog} expects the stored form of a track to have a fifth of its estimated memory. */
    private static final int STORED_WEIGHT = 5;

    final StoredJump stored;

    /**
     * When the wait ends by this edge's clock. It begins when the session has caught up, because until then the next
     * fix may be among the unread deliveries.
     */
    private long deadline = Long.MAX_VALUE;

    Jump(StoredJump stored) {
        this.stored = stored;
    }

    Jump(LastFix before, Detector.Offer offer, WaitingDelivery delivery) {
        this(toRecord(before, before.advance(offer.fix()), offer, delivery));
    }

    private static StoredJump toRecord(LastFix before, LastFix jump, Detector.Offer offer, WaitingDelivery delivery) {
        return new StoredJump(
                jump.lon(),
                jump.lat(),
                offer.fix().accuracy(),
                jump.time(),
                offer.fix().arrival(),
                StrayRule.waitMillis(before, jump),
                offer.topic(),
                offer.handles(),
                delivery);
    }

    LastFix position() {
        return new LastFix(stored.getLon(), stored.getLat(), stored.getTime());
    }

    Fix toFix(String thing) {
        return new Fix(
                thing,
                new Location(stored.getLon(), stored.getLat()),
                stored.getAccuracy(),
                stored.getTime(),
                stored.getArrival(),
                !thing.startsWith(Events.REPLAYED),
                stored.getDelivery().getOffset(),
                stored.getDelivery().getAppendedAt());
    }

    /** Returns whether the wait had ended when a later fix arrived, however late this edge reads both. */
    boolean isOverAt(Fix next) {
        return next.arrival() - stored.getArrival() >= stored.getMillis();
    }

    /** Returns whether the wait has ended. The first call begins it. */
    boolean isDue(long now) {
        deadline = Math.min(deadline, now + stored.getMillis());
        return deadline <= now;
    }

    /** Returns the estimated memory, in bytes. */
    long bytes() {
        long content = stored.getDelivery().getPublication().remaining()
                + (long) stored.getTopic().length();
        return BYTES + STORED_WEIGHT * content;
    }
}
