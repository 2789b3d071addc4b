package io.hereabouts.resolver.filters;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.resolver.filters.Decision.Resolve;
import io.hereabouts.resolver.filters.Reply.Outcome;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.world.filter.SpatialFilter;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A builder that collects the actions of one {@link Decision}. Its methods also update the affected
 * {@link Neighborhood}, so that the state in memory matches the writes. Not thread-safe.
 */
final class DecisionBuilder {

    private final Supplier<EpochVersion> epochVersions;
    /** The epoch version that the next writes carry. */
    EpochVersion epochVersion;

    final List<Write> writes = new ArrayList<>();
    final List<Reply> replies = new ArrayList<>();
    final List<InputOffset> done = new ArrayList<>();
    final List<Resolve> resolutions = new ArrayList<>();
    final List<StatusUpdate> statuses = new ArrayList<>();

    /**
     * Creates an empty builder.
     *
     * @param epochVersions must return a higher epoch version on each call
     */
    DecisionBuilder(Supplier<EpochVersion> epochVersions) {
        this.epochVersions = epochVersions;
        this.epochVersion = epochVersions.get();
    }

    /** Advances the epoch version, so that the following writes supersede all earlier writes with the same key. */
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

    void finish(ActivationRequest request) {
        if (request.input() != null) {
            done.add(request.input());
        }
    }

    /**
     * Writes the requested interest to every partition that has a slice of the neighborhood, and adds the reply.
     * Refuses the request instead if the interest is new and a reference of the neighborhood no longer exists.
     */
    void accept(Neighborhood n, ActivationRequest request, Outcome outcome) {
        if (!n.admits(request)) {
            reply(Reply.refused(request, Refusal.unknownReferences(n.descriptor, n.unknown, n.warning)));
            return;
        }
        Interest interest = request.interest();
        BitSet before = n.interests.put(interest, (BitSet) n.slices.clone());
        n.slices.stream().forEach(p -> write(new Write.PutInterest(p, interest, epochVersion, request.requestId())));
        dropElsewhere(interest, before, n.slices);
        if ((request.input() == null && !n.unchecked) || !n.unknown.isEmpty()) {
            // The edge needs a status update in two cases: an interest that was restored from Kafka gets no reply, and
            // a reply does not list missing references. If the references of a restored neighborhood have not been
            // checked against the world model yet, the status is sent later.
            statuses.add(status(n, Set.of(interest.edge())));
        }
        reply(new Reply(request, outcome, n.worldVersion, n.total, n.warning, n.area, null));
    }

    /** Removes the interest from every partition of {@code filters} that contains it. */
    void drop(Neighborhood n, Interest interest) {
        dropElsewhere(interest, n.interests.remove(interest), new BitSet());
    }

    /**
     * Applies the result of a resolution. Replaces the neighborhood's slices if they have changed, moves its interests
     * to the partitions that now have a slice, and notifies the interested edges of any change.
     */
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
        n.positions = filter.positions();
        n.fallback = filter.fallback();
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

    /**
     * Keeps the old slices of a neighborhood that could not be resolved again, although they may be out of date. The
     * interested edges are notified only of the first failure in a row.
     */
    void keepOldSlices(Neighborhood n, Refusal refusal) {
        if (n.failure.isEmpty()) {
            n.failure = refusal.reason();
            notifyEdges(n);
        }
    }

    /** Adds a status update for all edges that have an interest in the neighborhood. */
    void notifyEdges(Neighborhood n) {
        Set<EdgeId> edges = n.interests.keySet().stream().map(Interest::edge).collect(Collectors.toSet());
        if (!edges.isEmpty()) {
            statuses.add(status(n, edges));
        }
    }

    /** Adds a status update for one edge, if that edge has an interest in the neighborhood. */
    void notifyEdge(Neighborhood n, EdgeId edge) {
        if (n.interests.keySet().stream().map(Interest::edge).anyMatch(edge::equals)) {
            statuses.add(status(n, Set.of(edge)));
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
