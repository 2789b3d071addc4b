package io.hereabouts.resolver.filters;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.resolver.world.UnknownReferences;
import java.util.List;

/**
 * What the {@link FilterRegistry} wants to be done. First the writes, as listed. When all of them are acknowledged, the
 * replies and statuses are sent and the inputs in {@code done} are finished. Resolutions need not wait for the writes.
 * Immutable.
 *
 * @param writes to {@code filters}; those for one partition must arrive there in this order
 * @param replies to edges; the input of a replied request is finished once the reply is sent
 * @param done inputs that need no reply
 * @param resolutions neighborhoods to resolve
 * @param statuses status updates, which edges get without a request
 */
record Decision(
        List<Write> writes,
        List<Reply> replies,
        List<InputOffset> done,
        List<Resolve> resolutions,
        List<StatusUpdate> statuses) {

    /**
     * A neighborhood to resolve; the registry waits for the result.
     *
     * @param descriptor canonical
     * @param unknown unknown references are left out if somebody holds the neighborhood already, else refused
     */
    record Resolve(NeighborhoodId neighborhood, String descriptor, UnknownReferences unknown) {}

    Decision {
        writes = List.copyOf(writes);
        replies = List.copyOf(replies);
        done = List.copyOf(done);
        resolutions = List.copyOf(resolutions);
        statuses = List.copyOf(statuses);
    }

    /** Nothing but a refusal. */
    static Decision refused(Request request, Refusal refusal) {
        return new Decision(List.of(), List.of(Reply.refused(request, refusal)), List.of(), List.of(), List.of());
    }

    boolean isEmpty() {
        return writes.isEmpty() && replies.isEmpty() && done.isEmpty() && resolutions.isEmpty() && statuses.isEmpty();
    }
}
