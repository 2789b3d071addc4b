package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.resolver.filters.Decision.Resolve;
import io.hereabouts.resolver.filters.Reply.Outcome;
import io.hereabouts.resolver.ownership.InputOffset;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Collects one decision. */
final class DecisionBuilder {

    private final Supplier<EpochVersion> epochVersions;
    /** Of the writes that come next. */
    EpochVersion epochVersion;

    final List<Write> writes = new ArrayList<>();
    final List<Reply> replies = new ArrayList<>();
    final List<InputOffset> done = new ArrayList<>();
    final List<Resolve> resolutions = new ArrayList<>();
    final List<StatusUpdate> statuses = new ArrayList<>();

    /** @param epochVersions each higher than the one before */
    DecisionBuilder(Supplier<EpochVersion> epochVersions) {
        this.epochVersions = epochVersions;
        this.epochVersion = epochVersions.get();
    }

    /** What is written from now on is newer than all before it, under whatever key. */
    void nextVersion() {
        epochVersion = epochVersions.get();
    }

    void write(Write write) {
        writes.add(write);
    }

    void reply(Reply reply) {
        if (reply.request().input() != null) {
            replies.add(reply);
        }
    }

    void finish(Request request) {
        if (request.input() != null) {
            done.add(request.input());
        }
    }

    /** Writes the interest to all partitions that hold a slice; or refuses it, because a reference is gone. */
    void accept(Neighborhood n, Request request, Outcome outcome) {
        if (!n.admits(request)) {
            reply(Reply.refused(request, Refusal.unknownReferences(n.descriptor, n.unknown)));
            return;
        }
        Interest interest = request.interest();
        BitSet before = n.interests.put(interest, (BitSet) n.slices.clone());
        n.slices.stream().forEach(p -> write(new Write.PutInterest(p, interest, epochVersion, request.requestId())));
        dropElsewhere(interest, before, n.slices);
        if ((request.input() == null && !n.unchecked) || !n.unknown.isEmpty()) {
            // whoever did not ask gets no answer, and no answer says which references are missing: a status tells both.
            // As long as the references are unchecked, it comes later
            statuses.add(status(n, Set.of(interest.edge())));
        }
        reply(new Reply(request, outcome, n.worldVersion, n.total, n.warning, n.area, null));
    }

    /** Removes the interest from all partitions. */
    void drop(Neighborhood n, Interest interest) {
        dropElsewhere(interest, n.interests.remove(interest), new BitSet());
    }

    /** Replaces the neighborhood's slices by those of the filter, and puts its interests where the slices are. */
    void install(Neighborhood n, SpatialFilter filter) {
        BitSet concerned = filter.partitions();
        boolean changed = filter.digest() != n.digest
                || !filter.unknown().equals(n.unknown)
                || !filter.warning().equals(n.warning)
                || !Objects.equals(filter.area(), n.area)
                || !n.failure.isEmpty();
        if (filter.digest() != n.digest || !concerned.equals(n.slices)) {
            filter.slices().forEach(slice -> write(new Write.PutSlice(n.id, epochVersion, filter, slice)));
        }
        n.interests.forEach((interest, at) -> {
            concerned.stream()
                    .filter(p -> !at.get(p))
                    .forEach(p -> write(new Write.PutInterest(p, interest, epochVersion, 0)));
            dropElsewhere(interest, at, concerned);
        });
        n.interests.replaceAll((interest, at) -> (BitSet) concerned.clone());
        n.slices.stream()
                .filter(p -> !concerned.get(p))
                .forEach(p -> write(new Write.DropSlice(p, n.id, epochVersion)));
        n.slices = concerned;
        n.digest = filter.digest();
        n.worldVersion = filter.worldVersion();
        n.footprint = filter.footprint();
        n.total = filter.total();
        n.unknown = filter.unknown();
        n.warning = filter.warning();
        n.area = filter.area();
        n.unchecked = false;
        n.failure = "";
        n.failures = 0;
        n.since.clear();
        if (changed) {
            notifyEdges(n);
        }
    }

    /** Leaves the neighborhood as it was, although the world may have changed; its edges are notified once. */
    void keep(Neighborhood n, Refusal refusal) {
        if (n.failure.isEmpty()) {
            n.failure = refusal.reason();
            notifyEdges(n);
        }
    }

    /** Sends a status update to the edges that hold the neighborhood. */
    void notifyEdges(Neighborhood n) {
        Set<EdgeId> edges = n.interests.keySet().stream().map(Interest::edge).collect(Collectors.toSet());
        if (!edges.isEmpty()) {
            statuses.add(status(n, edges));
        }
    }

    private static StatusUpdate status(Neighborhood n, Set<EdgeId> edges) {
        return new StatusUpdate(n.id, edges, n.worldVersion, n.total, n.unknown, n.failure, n.warning, n.area);
    }

    private void dropElsewhere(Interest interest, @Nullable BitSet at, BitSet concerned) {
        if (at != null) {
            at.stream()
                    .filter(p -> !concerned.get(p))
                    .forEach(p -> write(new Write.DropInterest(p, interest, epochVersion)));
        }
    }

    Decision decision() {
        return new Decision(writes, replies, done, resolutions, statuses);
    }
}
