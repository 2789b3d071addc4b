package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.resolver.ownership.InputOffset;
import org.jspecify.annotations.Nullable;

/**
 * A request to make an interest active in the routers.
 *
 * @param requestId the id that the edge chose; the reply repeats it
 * @param input the request's position in the Kafka topic {@code interests}; null if the resolver made the request
 *     itself to restore an interest, in which case no reply is sent
 */
record ActivationRequest(
        Interest interest, long requestId, @Nullable InputOffset input) {}
