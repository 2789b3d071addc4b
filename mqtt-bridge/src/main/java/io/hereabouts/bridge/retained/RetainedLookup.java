package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A search for the retained messages of one SUBSCRIBE, which the edge loop passes to the {@link RetainedReader}.
 *
 * @param resumes true if the subscriptions are already active, and search again after a disconnect or a move.
 *     Such a search has no timeout, and causes no candidates.
 * @param result the matches, for which the SUBSCRIBE waits. If the future is completed before the search, for example
 *     by a timeout, the matches are sent later as {@linkplain RetainedCandidate candidates}.
 */
record RetainedLookup(List<RetainedRequest> requests, boolean resumes, CompletableFuture<Snapshot> result) {

    /**
     * The retained messages that matched each request at one moment before the SUBACK.
     *
     * @param published the highest positions in {@code publications} of the messages that were retained at that moment
     */
    record Snapshot(Map<RetainedRequest, List<Retained>> matches, Watermarks published) {
        static final Snapshot EMPTY = new Snapshot(Map.of(), new Watermarks());
    }

    /** Returns the neighborhoods whose members must be loaded before the search. */
    Stream<NeighborhoodId> neighborhoods() {
        return requests.stream()
                .map(request -> request.subscription.neighborhood())
                .filter(NeighborhoodId::hasMembers);
    }
}
