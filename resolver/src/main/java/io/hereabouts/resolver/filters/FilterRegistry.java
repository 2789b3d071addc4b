package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.filters.Decision.Resolve;
import io.hereabouts.resolver.filters.Neighborhood.State;
import io.hereabouts.resolver.filters.Neighborhood.Waiting;
import io.hereabouts.resolver.filters.Reply.Outcome;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.resolver.world.Footprint;
import io.hereabouts.resolver.world.MissingEntities;
import io.hereabouts.resolver.world.UnknownReferences;
import io.hereabouts.resolver.world.WorldChange;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Decides what {@code filters} says about the neighborhoods that a resolver owns, as long as it owns them; nobody else
 * does. It knows which partitions hold which of their slices and interests, turns each join, leave, resolution and
 * change of the world into a {@link Decision}, and leaves the writing to others.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>a neighborhood is resolved at most once at a time, and while somebody holds it, not again unless a change of
 *       the world may touch it;
 *   <li>its joins and leaves take effect in the order in which they came;
 *   <li>every write under a key has a higher epoch version than all writes before it;
 *   <li>an interest is written only to partitions that hold the neighborhood's slice, and after the slice;
 *   <li>a refused request changes nothing;
 *   <li>what is resolved and answered includes every change that was applied before, unless the world changed under
 *       {@value #MAX_RESTARTS} resolutions in a row.
 * </ul>
 *
 * <p>A join of a known neighborhood costs one record for each partition concerned; a change of the world costs a look
 * at the footprint of each neighborhood. Times are milliseconds of any clock that does not go back. For one thread.
 */
final class FilterRegistry {

    /**
     * How often a resolution is repeated because the world changed meanwhile; after that its result is used for the
     * time being.
     */
    private static final int MAX_RESTARTS = 3;

    private final long epoch;
    private final Neighborhoods neighborhoods;
    private final RefreshQueue refreshes;
    private final RestoredNeighborhoods restored;

    private long version;
    private long appliedVersion;

    /**
     * Restores what is in {@code filters}.
     *
     * @param epoch higher than that of any former owner
     * @param partitions of {@code filters}
     * @param lingerMillis how long slices stay after the last interest, at least 0
     * @param refreshes how many neighborhoods are resolved again at a time because the world changed, at least 1
     * @param unresolved gives the footprint of a canonical descriptor that only a former owner has resolved
     */
    FilterRegistry(
            FilterInventory inventory,
            long epoch,
            int partitions,
            long lingerMillis,
            int refreshes,
            Function<String, Footprint> unresolved) {
        this.epoch = epoch;
        this.neighborhoods = new Neighborhoods(partitions, lingerMillis);
        this.refreshes = new RefreshQueue(refreshes);
        this.restored = new RestoredNeighborhoods(inventory, neighborhoods, unresolved);
    }

    /** How many neighborhoods it knows, those that linger included. */
    int size() {
        return neighborhoods.size();
    }

    /** The version of the world up to which changes have been applied. */
    long appliedVersion() {
        return appliedVersion;
    }

    /** How many neighborhoods a change may have touched that still wait to be resolved again. */
    int waitingRefreshes() {
        return refreshes.waiting();
    }

    /**
     * Reconciles the restored state with what edges hold, once, before anything else: removes what nobody holds, asks
     * for what is missing, and lets slices without interests linger.
     *
     * @param held what edges hold, with the canonical descriptors
     * @param worldVersion that the world had a moment ago, 0 if it cannot be asked
     */
    Decision reconcile(Map<Interest, String> held, long worldVersion, long now) {
        DecisionBuilder builder = builder();
        for (Neighborhood n : neighborhoods.copy()) {
            for (Interest interest : List.copyOf(n.interests.keySet())) {
                if (!held.containsKey(interest)) {
                    builder.drop(n, interest);
                }
            }
            if (n.interests.isEmpty() && n.state == State.ACTIVE && n.id.hasMembers()) {
                // a former owner may be about to remove these slices: whoever joins gets new ones
                n.state = State.STALE;
            }
        }
        held.forEach((interest, descriptor) -> {
            Neighborhood n = neighborhoods.get(interest.neighborhood());
            if (n != null
                    && n.state == State.ACTIVE
                    && n.id.hasMembers()
                    && NeighborhoodDescriptor.isMoving(descriptor)) {
                // its area is not in the slices
                n.state = State.STALE;
            }
            if (restored.isInSync(interest)) {
                neighborhoods.known(interest.neighborhood()).descriptor = descriptor;
            } else {
                join(new Request(interest, 0, null), descriptor, builder);
            }
        });
        neighborhoods.copy().forEach(n -> neighborhoods.settle(n, now));
        follow(worldVersion);
        refresh(now, builder);
        return builder.decision();
    }

    /**
     * Finds out from which version on changes have to be applied: the oldest one that any slices are of. Slices of a
     * later version than the world has are from another world, and resolved again.
     */
    private void follow(long worldVersion) {
        appliedVersion = worldVersion == 0 ? Long.MAX_VALUE : worldVersion;
        for (Neighborhood n : neighborhoods.all()) {
            if (n.state == State.ACTIVE && n.id.hasMembers()) {
                if (worldVersion > 0 && n.worldVersion > worldVersion) {
                    n.state = State.STALE;
                    refreshes.add(n.id);
                } else {
                    appliedVersion = Math.min(appliedVersion, n.worldVersion);
                }
            }
        }
        appliedVersion = appliedVersion == Long.MAX_VALUE ? 0 : appliedVersion;
    }

    /** The references of what was restored. The caller asks the world about them and calls {@link #checked}. */
    Set<EntityId> references() {
        return restored.references();
    }

    /**
     * Takes the world's answer about the {@link #references}, some time after {@link #reconcile}. From now on, whoever
     * newly asks for a neighborhood with a missing reference is refused. Edges are notified of how the neighborhoods
     * are that they hold.
     */
    Decision checked(MissingEntities missing) {
        DecisionBuilder builder = builder();
        restored.check(missing);
        restored.notifyEdges(appliedVersion, builder);
        return builder.decision();
    }

    /** An edge wants an interest; the reply comes in this decision or, if it has to be resolved, in a later one. */
    Decision join(Request request, String descriptor) {
        DecisionBuilder builder = builder();
        join(request, descriptor, builder);
        return builder.decision();
    }

    /** An edge no longer holds an interest. */
    Decision leave(Interest interest, InputOffset input, long now) {
        DecisionBuilder builder = builder();
        Neighborhood n = neighborhoods.get(interest.neighborhood());
        if (n != null && n.state == State.RESOLVING) {
            n.waiting.add(new Waiting(new Request(interest, 0, input), false));
        } else {
            builder.done.add(input);
            if (n != null) {
                n.waiting.removeIf(w -> w.request().interest().equals(interest));
                builder.drop(n, interest);
                neighborhoods.settle(n, now);
            }
        }
        return builder.decision();
    }

    /**
     * The world has a new version. Neighborhoods that this can affect are resolved again.
     *
     * @param change later than all earlier ones
     */
    ChangeImpact changed(WorldChange change, long now) {
        DecisionBuilder builder = builder();
        appliedVersion = change.version();
        int examined = 0;
        int affected = 0;
        for (Neighborhood n : neighborhoods.all()) {
            if (n.state == State.RESOLVING) {
                n.since.add(change);
            } else if (n.state == State.ACTIVE && n.id.hasMembers() && Neighborhood.isNewer(n.worldVersion, change)) {
                examined++;
                if (restored.footprint(n).isTouchedBy(change)) {
                    affected++;
                    n.state = State.STALE;
                    refreshes.add(n.id);
                } else {
                    n.worldVersion = change.version();
                }
            }
        }
        restored.notifyEdges(appliedVersion, builder);
        refresh(now, builder);
        return new ChangeImpact(builder.decision(), examined, affected);
    }

    /** A neighborhood was resolved: writes what changed, then serves everything that waited for it, in order. */
    Decision resolved(NeighborhoodId id, SpatialFilter filter, long now) {
        DecisionBuilder builder = builder();
        Neighborhood n = neighborhoods.get(id);
        if (n != null && n.state == State.RESOLVING) {
            boolean outdated = n.isOutdated(filter);
            if (outdated && n.restarts < MAX_RESTARTS) {
                n.restarts++;
                requestResolution(n, builder);
                return builder.decision();
            }
            refreshes.ended(id);
            n.state = State.ACTIVE;
            builder.install(n, filter);
            serve(n, builder);
            if (outdated) {
                n.state = State.STALE;
                refreshes.add(id);
            }
            neighborhoods.settle(n, now);
        }
        refresh(now, builder);
        return builder.decision();
    }

    private void serve(Neighborhood n, DecisionBuilder builder) {
        for (Waiting w = n.waiting.poll(); w != null; w = n.waiting.poll()) {
            // an edge may have left and come back meanwhile: a removal wins over a write of the same epoch version
            builder.nextVersion();
            if (!w.join()) {
                builder.drop(n, w.request().interest());
                builder.finish(w.request());
            } else {
                accept(n, w.request(), Outcome.NEW, builder);
            }
        }
    }

    /**
     * A neighborhood could not be resolved: refuses whoever waited for it. If somebody holds it, it stays as it is and
     * is tried again later.
     */
    Decision refused(NeighborhoodId id, Refusal refusal, long now) {
        DecisionBuilder builder = builder();
        Neighborhood n = neighborhoods.get(id);
        if (n != null && n.state == State.RESOLVING) {
            refreshes.ended(id);
            n.state = State.STALE;
            List<Waiting> waiting = List.copyOf(n.waiting);
            n.waiting.clear();
            for (Waiting w : waiting) {
                if (w.isOwn()) {
                    n.waiting.add(w);
                } else if (w.join()) {
                    builder.reply(Reply.refused(w.request(), refusal));
                } else {
                    n.waiting.removeIf(
                            own -> own.request().interest().equals(w.request().interest()));
                    builder.drop(n, w.request().interest());
                    builder.finish(w.request());
                }
            }
            if (n.isHeld()) {
                refreshes.addLater(id, now, ++n.failures);
                builder.keep(n, refusal);
            }
            neighborhoods.settle(n, now);
        }
        refresh(now, builder);
        return builder.decision();
    }

    /** Removes the slices of neighborhoods that nobody has held for long enough, and tries again what failed. */
    Decision due(long now) {
        DecisionBuilder builder = builder();
        for (Neighborhood n : neighborhoods.due(now)) {
            n.slices.stream().forEach(p -> builder.write(new Write.DropSlice(p, n.id, builder.epochVersion)));
        }
        refresh(now, builder);
        return builder.decision();
    }

    /**
     * Somebody wrote an interest or its removal. If that was a zombie, the key is written again
     * behind it, since a reader that comes after a compaction finds only the last record.
     */
    Decision observed(int partition, Interest interest, EpochVersion epochVersion) {
        DecisionBuilder builder = builder();
        if (epochVersion.epoch() < epoch) {
            Neighborhood n = neighborhoods.get(interest.neighborhood());
            BitSet at = n == null ? null : n.interests.get(interest);
            builder.write(
                    at != null && at.get(partition)
                            ? new Write.PutInterest(partition, interest, builder.epochVersion, 0)
                            : new Write.DropInterest(partition, interest, builder.epochVersion));
        }
        return builder.decision();
    }

    /** As {@link #observed(int, Interest, Stamp)}, for a slice. One that is held is resolved again. */
    Decision observed(int partition, NeighborhoodId id, EpochVersion epochVersion) {
        DecisionBuilder builder = builder();
        if (epochVersion.epoch() < epoch) {
            Neighborhood n = neighborhoods.get(id);
            if (n == null || !n.slices.get(partition)) {
                builder.write(new Write.DropSlice(partition, id, builder.epochVersion));
            } else {
                n.digest = 0;
                if (n.state == State.ACTIVE) {
                    n.state = State.STALE;
                    if (!n.interests.isEmpty() && !n.descriptor.isEmpty()) {
                        resolve(n, builder);
                    }
                }
            }
        }
        return builder.decision();
    }

    private void join(Request request, String descriptor, DecisionBuilder builder) {
        NeighborhoodId id = request.interest().neighborhood();
        NeighborhoodId sameHandle = neighborhoods.sameHandle(id);
        if (sameHandle != null) {
            builder.reply(Reply.refused(request, Refusal.sameHandle(id, sameHandle)));
            return;
        }
        Neighborhood n = neighborhoods.known(id);
        n.descriptor = descriptor;
        if (n.state == State.ACTIVE && n.isNew(request) && restored.hasUncheckedReferences(n)) {
            n.state = State.STALE;
        }
        switch (n.state) {
            case ACTIVE -> accept(n, request, id.hasMembers() ? Outcome.KNOWN : Outcome.EVERYWHERE, builder);
            case RESOLVING -> n.waiting.add(new Waiting(request, true));
            case STALE -> {
                n.waiting.add(new Waiting(request, true));
                resolve(n, builder);
            }
        }
    }

    private void refresh(long now, DecisionBuilder builder) {
        for (NeighborhoodId id = refreshes.next(now); id != null; id = refreshes.next(now)) {
            Neighborhood n = neighborhoods.get(id);
            if (n != null && n.state == State.STALE && n.isHeld()) {
                begin(n, builder);
            } else {
                refreshes.ended(id);
            }
        }
    }

    /** Resolves a neighborhood at once, because somebody waits for it. */
    private void resolve(Neighborhood n, DecisionBuilder builder) {
        refreshes.remove(n.id);
        begin(n, builder);
    }

    private void begin(Neighborhood n, DecisionBuilder builder) {
        n.state = State.RESOLVING;
        n.restarts = 0;
        neighborhoods.wanted(n);
        requestResolution(n, builder);
    }

    private static void requestResolution(Neighborhood n, DecisionBuilder builder) {
        n.since.clear();
        UnknownReferences unknown = n.isHeld() ? UnknownReferences.LEAVE_OUT : UnknownReferences.REFUSE;
        builder.resolutions.add(new Resolve(n.id, n.descriptor, unknown));
    }

    private void accept(Neighborhood n, Request request, Outcome outcome, DecisionBuilder builder) {
        if (n.admits(request)) {
            neighborhoods.wanted(n);
        }
        builder.accept(n, request, outcome);
    }

    private DecisionBuilder builder() {
        return new DecisionBuilder(() -> new EpochVersion(epoch, ++version));
    }
}
