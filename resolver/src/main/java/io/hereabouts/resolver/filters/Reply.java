package io.hereabouts.resolver.filters;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a request. If the interest is active, the edge also learns where it was written: that is in the
 * acknowledged {@link Write.PutInterest} of this interest and request id in the same decision.
 *
 * @param outcome what became of it
 * @param worldVersion of the neighborhood's spatial filter, 0 if refused
 * @param entityCount of the neighborhood, 0 if refused
 * @param warning see {@link SpatialFilter#warning}, empty if refused
 * @param area see {@link SpatialFilter#area}
 * @param refusal null if active
 */
record Reply(
        Request request,
        Outcome outcome,
        long worldVersion,
        int entityCount,
        String warning,
        @Nullable ByteBuffer area,
        @Nullable Refusal refusal) {

    /** What became of a request; the lower-case name is the tag of the counter. */
    enum Outcome {
        /** The neighborhood was there already. */
        KNOWN,
        /** The neighborhood was resolved for this request, alone or with others. */
        NEW,
        /** A plain topic filter, or one in a region. */
        EVERYWHERE,
        /** Refused. */
        REFUSED
    }

    static Reply refused(Request request, Refusal refusal) {
        return new Reply(request, Outcome.REFUSED, 0, 0, "", null, refusal);
    }
}
