package io.hereabouts.resolver.filters;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.world.UnknownReferences;
import java.util.List;

/**
 * The actions that the {@link FilterRegistry} has chosen in response to one event. The caller sends the writes first,
 * in order. When Kafka has acknowledged all writes, the caller sends the replies and status updates, and marks the
 * records in {@code done} as finished. Resolutions can start without waiting for the writes. Immutable.
 *
 * @param writes the records for the Kafka topic {@code filters}; records for the same partition must arrive in this
 *     order
 * @param replies the replies to edges; the record of a request is finished once its reply is sent
 * @param done the records of {@code interests} that need no reply
 * @param resolutions the neighborhoods to resolve
 * @param statuses the status updates, which edges receive without a request
 */
record Decision(
        List<Write> writes,
        List<Reply> replies,
        List<InputOffset> done,
        List<Resolve> resolutions,
        List<StatusUpdate> statuses) {

    /**
     * An order to resolve a neighborhood. The caller must report the result back to the registry.
     *
     * @param descriptor the canonical text of the descriptor
     * @param unknown how to treat unknown references: they are left out if an edge already has an interest in the
     *     neighborhood, and rejected otherwise
     * @param isRefresh whether the order comes from the {@link RefreshQueue}, and not from a request
     */
    record Resolve(NeighborhoodId neighborhood, String descriptor, UnknownReferences unknown, boolean isRefresh) {}

    static final Decision NOTHING = new Decision(List.of(), List.of(), List.of(), List.of(), List.of());

    Decision {
        writes = List.copyOf(writes);
        replies = List.copyOf(replies);
        done = List.copyOf(done);
        resolutions = List.copyOf(resolutions);
        statuses = List.copyOf(statuses);
    }

    static Decision refused(ActivationRequest request, Refusal refusal) {
        return new Decision(List.of(), List.of(Reply.refused(request, refusal)), List.of(), List.of(), List.of());
    }

    boolean isEmpty() {
        return writes.isEmpty() && replies.isEmpty() && done.isEmpty() && resolutions.isEmpty() && statuses.isEmpty();
    }
}
