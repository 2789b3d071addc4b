package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.schemas.avro.Barrier;
import io.hereabouts.schemas.avro.InterestsPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects the requests and withdrawals of direct interests from one poll of {@code interests}. Routers read these
 * records themselves, so one barrier in each partition of {@code filters} stands for the whole batch. Not thread-safe.
 */
final class DirectBatch {

    private final List<ActivationRequest> requests = new ArrayList<>();
    private final List<InputOffset> withdrawals = new ArrayList<>();
    private final Map<Integer, Long> endOffsets = new TreeMap<>();

    void request(Interest interest, long requestId, InputOffset input) {
        requests.add(new ActivationRequest(interest, requestId, input));
        cover(input);
    }

    /**
     * Adds the withdrawal of a direct interest. A withdrawal gets no reply, but it needs a barrier: the removal of an
     * edge deletes the Kafka topic of the edge's deliveries as soon as the routers have read {@code filters} to its
     * end.
     */
    void withdraw(InputOffset input) {
        withdrawals.add(input);
        cover(input);
    }

    private void cover(InputOffset input) {
        endOffsets.merge(input.partition(), input.offset() + 1, Math::max);
    }

    boolean isEmpty() {
        return endOffsets.isEmpty();
    }

    List<ActivationRequest> requests() {
        return requests;
    }

    List<InputOffset> withdrawals() {
        return withdrawals;
    }

    Barrier barrier() {
        return new Barrier(
                endOffsets.entrySet().stream()
                        .map(end -> new InterestsPosition(end.getKey(), end.getValue()))
                        .toList(),
                requests.stream()
                        .map(request -> request.interest().edge().value())
                        .distinct()
                        .toList());
    }
}
