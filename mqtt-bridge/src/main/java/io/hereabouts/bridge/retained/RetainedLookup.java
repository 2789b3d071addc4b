package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The requests of one SUBSCRIBE, on their way from the edge loop to the reader thread.
 *
 * @param result the SUBSCRIBE waits for it. If it is completed before the search, the matches are sent as candidates.
 */
record RetainedLookup(List<RetainedRequest> requests, CompletableFuture<Snapshot> result) {

    /**
     * The matching retained messages at one moment before the SUBACK.
     *
     * @param published the highest positions in {@code publications} that the reader had seen at that moment
     */
    record Snapshot(Map<RetainedRequest, List<Retained>> matches, Watermarks published) {
        static final Snapshot EMPTY = new Snapshot(Map.of(), new Watermarks());
    }

    /** The neighborhoods whose members the search needs. */
    Stream<NeighborhoodId> neighborhoods() {
        return requests.stream()
                .map(request -> request.subscription.neighborhood())
                .filter(NeighborhoodId::hasMembers);
    }
}
