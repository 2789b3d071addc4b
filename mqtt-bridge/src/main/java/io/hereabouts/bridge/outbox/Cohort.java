package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.subscription.AppliedPositions;
import io.hereabouts.model.index.Deadlines;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * A group of sessions that catch up from the same offset of an edge's deliveries, so that {@link CatchUp} reads each
 * record once for all of them. The offset is stored only here, so advancing the group takes constant time. Owned by the
 * edge loop.
 */
final class Cohort {

    final Set<Outbox> members = new LinkedHashSet<>(2);

    /**
     * The members that have moved from another edge, by the offset (the cut) at which each leaves that edge's
     * deliveries. A member is listed only once its cut is known.
     */
    final Deadlines<Outbox> cuts = new Deadlines<>();

    /** The offset of the next delivery that is read for the members. */
    long offset;

    /**
     * For each partition of {@code publications}, the highest ownership epoch in the deliveries that this cohort has
     * read. A delivery with a lower epoch comes from a zombie router, and is skipped.
     */
    AppliedPositions routers = new AppliedPositions();

    Cohort(long offset) {
        this.offset = offset;
    }

    void add(Outbox outbox) {
        members.add(outbox);
        outbox.progress.cohort = this;
        outbox.progress.cut.ifPresent(cut -> cuts.put(outbox, cut));
    }

    /** Removes a member, and copies the cohort's current offset into the member's own progress. */
    void remove(Outbox outbox) {
        members.remove(outbox);
        cuts.remove(outbox);
        outbox.progress.cohort = null;
        outbox.progress.offset = offset;
    }

    /**
     * Merges two cohorts, and returns the result, which has the offset of this cohort. Only the members of the smaller
     * cohort are moved, so each of n sessions is moved at most log n times.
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
