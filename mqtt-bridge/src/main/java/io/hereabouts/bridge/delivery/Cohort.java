package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.subscription.AppliedPositions;
import io.hereabouts.model.index.Deadlines;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The sessions that {@link CatchUp} has brought to the same offset of a log. They share that offset, so advancing them
 * takes constant time. Owned by the edge loop.
 */
final class Cohort {

    final Set<Outbox> members = new LinkedHashSet<>(2);

    /** The members whose cut is known, by the offset of that cut. */
    final Deadlines<Outbox> cuts = new Deadlines<>();

    /** The offset of the next record. */
    long offset;

    /** The routers that this cohort has seen in the log, so that it skips the deliveries of fenced routers. */
    AppliedPositions routers = new AppliedPositions();

    Cohort(long offset) {
        this.offset = offset;
    }

    void add(Outbox outbox) {
        members.add(outbox);
        outbox.progress.cohort = this;
        outbox.progress.cut.ifPresent(cut -> cuts.put(outbox, cut));
    }

    /** Removes a member, which keeps the present offset. */
    void remove(Outbox outbox) {
        members.remove(outbox);
        cuts.remove(outbox);
        outbox.progress.cohort = null;
        outbox.progress.offset = offset;
    }

    /**
     * Returns one cohort with the members of both, at the offset of this one. The members of the smaller cohort move,
     * so each of n sessions moves at most log n times.
     */
    Cohort merge(Cohort other) {
        boolean isLarger = members.size() >= other.members.size();
        Cohort merged = isLarger ? this : other;
        (isLarger ? other : this).members.forEach(merged::add);
        merged.offset = offset;
        merged.routers = routers;
        return merged;
    }
}
