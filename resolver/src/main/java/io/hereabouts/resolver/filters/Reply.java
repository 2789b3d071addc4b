package io.hereabouts.resolver.filters;

import io.hereabouts.world.filter.SpatialFilter;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The resolver's answer to an edge's request for an interest. If the request is granted, the edge also receives the
 * offsets of the interest in {@code filters}. These offsets come from the acknowledged {@link Write.PutInterest}
 * records of the same decision that have this interest and request id.
 *
 * @param worldVersion the world version of the neighborhood's spatial filter, or 0 if the request is refused
 * @param entityCount the number of entities in the neighborhood, or 0 if the request is refused
 * @param warning see {@link SpatialFilter#warning}; empty if the request is refused
 * @param area see {@link SpatialFilter#area}
 * @param refusal the reason for the refusal, or null if the request is granted
 */
record Reply(
        ActivationRequest request,
        Outcome outcome,
        long worldVersion,
        int entityCount,
        String warning,
        @Nullable ByteBuffer area,
        @Nullable Refusal refusal) {

    /**
     * The way in which a request was handled. The name in lower case is the {@code outcome} tag of the request counter.
     */
    enum Outcome {
        /** The request was granted without a resolution, because the neighborhood was already resolved. */
        KNOWN,
        /** The request was granted after it had waited for a resolution of the neighborhood. */
        NEW,
        /** The request needed no resolution, because it is for a plain subscription or a region. */
        EVERYWHERE,
        REFUSED
    }

    static Reply refused(ActivationRequest request, Refusal refusal) {
        return new Reply(request, Outcome.REFUSED, 0, 0, "", null, refusal);
    }
}
