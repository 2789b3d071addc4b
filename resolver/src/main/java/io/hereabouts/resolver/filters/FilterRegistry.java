package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.filters.Decision.Resolve;
import io.hereabouts.resolver.filters.Neighborhood.State;
import io.hereabouts.resolver.filters.Neighborhood.Waiting;
import io.hereabouts.resolver.filters.Reply.Outcome;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.MissingEntities;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.filter.SpatialFilter;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The state machine that decides what a resolver writes to the Kafka topic {@code filters} for the neighborhoods that
 * it owns. The registry tracks which partitions contain each slice and each interest. It turns every event into a
 * {@link Decision} and does no I/O. The events are joins (an edge requests an interest), leaves (an edge withdraws an
 * interest), finished resolutions, changes of the world model and moves of entities.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>At most one resolution of a neighborhood runs at a time. While an edge has an interest in a neighborhood, the
 *       neighborhood is resolved again only if a change of the world model or a move may affect it.
 *   <li>The joins and leaves of a neighborhood take effect in the order of their arrival.
 *   <li>Every write has a higher epoch version than all earlier writes with the same key.
 *   <li>An interest is written only to partitions that have a slice of its neighborhood, and after that slice.
 *   <li>A refused request changes nothing.
 *   <li>A reply reflects every change of the world model that was applied before, unless changes have outdated the
 *       resolution more than {@value #MAX_RESTARTS} times in a row.
 * </ul>
 *
 * <p>A join of an already resolved neighborhood costs one record for each partition that has a slice. A change of the
 * world model costs one footprint test for each neighborhood. Times are milliseconds of any monotonic clock. Not
 * thread-safe.
 */
final class FilterRegistry {

    /**
     * The maximum number of times that a resolution is restarted because the world model changed while it ran. After
     * that, the outdated result is used, and the neighborhood is queued to be resolved again.
     */
    private static final int MAX_RESTARTS = 3;

    private final long epoch;
    private final Neighborhoods neighborhoods;
    private final RefreshQueue refreshes;
    private final PositionChecks positionChecks;
    private final RestoredNeighborhoods restored;

    private long version;
    private long appliedVersion;

    /**
     * Creates a registry with the slices and interests that were read from {@code filters}.
     *
     * @param epoch the ownership epoch, which must be higher than that of every former owner
     * @param partitions the number of partitions of {@code filters}
     * @param lingerMillis how long slices are kept after the last interest is withdrawn, at least 0
     * @param refreshes the maximum number of concurrent resolutions caused by changes of the world model, at least 1
     * @param unresolved estimates the footprint from a canonical descriptor, for neighborhoods that only a former owner
     *     has resolved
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
        this.positionChecks = new PositionChecks(neighborhoods, this.refreshes);
        this.restored = new RestoredNeighborhoods(inventory, neighborhoods, unresolved);
    }

    /** Returns the number of neighborhoods, including those without interests whose slices are still kept. */
    int size() {
        return neighborhoods.size();
    }

    /** Returns the world version up to which changes have been applied to the neighborhoods. */
    long appliedVersion() {
        return appliedVersion;
    }

    /**
     * Returns the number of neighborhoods that wait to be resolved again after a change of the world model or a
     * failure.
     */
    int waitingRefreshes() {
        return refreshes.waiting();
    }

    /**
     * Reconciles the restored content of {@code filters} with the current interests of the edges. Removes interests
     * that were withdrawn, adds interests that are missing, and starts the linger time of slices without interests.
     * Must be called once, before any other event.
     *
     * @param held the interests in the Kafka topic {@code interests}, each with its canonical descriptor
     * @param worldVersion a recently read world version, or 0 if the world model is unavailable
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
                // The resolver that owned this neighborhood before may be about to delete its slices, because no
                // interest is left. The neighborhood is marked as stale, so that the next interest makes this resolver
                // write new slices.
                n.state = State.STALE;
            }
        }
        held.forEach((interest, descriptor) -> {
            Neighborhood n = neighborhoods.get(interest.neighborhood());
            if (n != null
                    && n.state == State.ACTIVE
                    && n.id.hasMembers()
                    && (NeighborhoodDescriptor.isMoving(descriptor) || MovingReferences.isMarked(descriptor))) {
                // The slices store neither the area of a moving stage nor the positions of moving references, so only a
                // resolution can restore them.
                n.state = State.STALE;
            }
            if (restored.isInSync(interest)) {
                neighborhoods.getOrCreate(interest.neighborhood()).descriptor = descriptor;
            } else {
                join(new ActivationRequest(interest, 0, null), descriptor, builder);
            }
        });
        neighborhoods.copy().forEach(n -> neighborhoods.releaseIfUnused(n, now));
        follow(worldVersion);
        refresh(now, builder);
        return builder.decision();
    }

    /**
     * Sets the world version after which changes must be applied to the oldest version of any restored slice. Slices
     * with a higher version than the world model come from a different world model, so they are resolved again.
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

    /**
     * Forgets the neighborhoods that another resolver now owns, and leaves their records in {@code filters} to that
     * resolver. The results of their running resolutions are ignored.
     */
    void retain(Predicate<NeighborhoodId> isOwned) {
        for (Neighborhood n : neighborhoods.copy()) {
            if (!isOwned.test(n.id)) {
                neighborhoods.forget(n);
                refreshes.remove(n.id);
                refreshes.ended(n.id);
            }
        }
    }

    /**
     * Returns the entities that the restored neighborhoods name as references. The caller must look them up in the
     * world model, and pass the result to {@link #checked}.
     */
    Set<EntityId> references() {
        return restored.references();
    }

    /**
     * Records which of the {@link #references} are missing from the world model. Called some time after
     * {@link #reconcile}. From then on, new interests in a neighborhood with a missing reference are refused. The edges
     * receive the status of their neighborhoods as soon as all changes up to the version of the lookup are applied.
     */
    Decision checked(MissingEntities missing) {
        DecisionBuilder builder = builder();
        restored.check(missing, refreshes);
        restored.notifyEdges(appliedVersion, builder);
        return builder.decision();
    }

    /**
     * Handles an edge's request for an interest. The reply is in the returned decision, or in a later decision if the
     * neighborhood has to be resolved first.
     */
    Decision join(ActivationRequest request, String descriptor) {
        DecisionBuilder builder = builder();
        join(request, descriptor, builder);
        return builder.decision();
    }

    /**
     * Handles the withdrawal of an interest. If the neighborhood is being resolved, the withdrawal takes effect when
     * the resolution has ended.
     */
    Decision leave(Interest interest, InputOffset input, long now) {
        DecisionBuilder builder = builder();
        Neighborhood n = neighborhoods.get(interest.neighborhood());
        if (n != null && n.state == State.RESOLVING) {
            n.waiting.add(new Waiting(new ActivationRequest(interest, 0, input), false));
        } else {
            builder.done.add(input);
            if (n != null) {
                n.waiting.removeIf(w -> w.request().interest().equals(interest));
                builder.drop(n, interest);
                neighborhoods.releaseIfUnused(n, now);
            }
        }
        return builder.decision();
    }

    /**
     * Handles a new version of the world model. Neighborhoods that the change may affect are queued to be resolved
     * again.
     *
     * @param change must be newer than all changes that were passed before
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

    /**
     * Handles a successful resolution. Writes the changed slices, and then processes the waiting joins and leaves in
     * order. If the world model has changed in a way that may affect the result, the resolution is restarted instead,
     * up to {@value #MAX_RESTARTS} times.
     */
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
            positionChecks.resolved(n, filter, now);
            serve(n, builder);
            if (outdated) {
                n.state = State.STALE;
                refreshes.add(id);
            }
            neighborhoods.releaseIfUnused(n, now);
        }
        refresh(now, builder);
        return builder.decision();
    }

    private void serve(Neighborhood n, DecisionBuilder builder) {
        for (Waiting w = n.waiting.poll(); w != null; w = n.waiting.poll()) {
            // Each request for an interest gets its own version. An edge may have withdrawn an interest and requested
            // it again, and routers would prefer the tombstone to a write with the same epoch and version.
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
     * Handles a failed resolution by refusing the requests that waited for it. If edges already have interests in the
     * neighborhood, its old slices are kept and the resolution is retried later.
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
                if (w.isRestored()) {
                    n.waiting.add(w);
                } else if (w.join()) {
                    builder.reply(Reply.refused(w.request(), refusal));
                } else {
                    n.waiting.removeIf(pending ->
                            pending.request().interest().equals(w.request().interest()));
                    builder.drop(n, w.request().interest());
                    builder.finish(w.request());
                }
            }
            if (n.isHeld()) {
                refreshes.addLater(id, now, ++n.failures);
                builder.keepOldSlices(n, refusal);
            }
            neighborhoods.releaseIfUnused(n, now);
        }
        refresh(now, builder);
        return builder.decision();
    }

    /**
     * Runs the timers. Deletes the slices of neighborhoods whose linger time has elapsed, and retries failed
     * resolutions whose backoff has elapsed.
     */
    Decision runTimers(long now) {
        DecisionBuilder builder = builder();
        for (Neighborhood n : neighborhoods.removeExpired(now)) {
            n.slices.stream().forEach(p -> builder.write(new Write.DropSlice(p, n.id, builder.epochVersion)));
        }
        refresh(now, builder);
        return builder.decision();
    }

    /**
     * Updates the neighborhoods and geofences whose moving entities have moved. Must be called several times a second.
     *
     * @param positions returns the recent position of an entity, and must not block
     */
    Decision followPositions(Function<EntityId, Optional<Location>> positions, long now) {
        DecisionBuilder builder = builder();
        positionChecks.run(positions, now, builder);
        refresh(now, builder);
        return builder.decision();
    }

    /**
     * Handles a status update that could not be sent. The edge gets the current status, because the lost one could
     * overwrite a newer one.
     */
    Decision unsent(StatusUpdate.Recipient recipient) {
        DecisionBuilder builder = builder();
        Neighborhood n = neighborhoods.get(recipient.neighborhood());
        if (n != null) {
            builder.notifyEdge(n, recipient.edge());
        }
        return builder.decision();
    }

    /**
     * Handles an interest record or its tombstone that was read from {@code filters}. If a zombie wrote the record, the
     * correct state is written again, because log compaction keeps only the last record of a key.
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

    /**
     * Handles a slice record or its tombstone that was read from {@code filters}. If a zombie wrote the record, the
     * slice is deleted or marked to be written again, because log compaction keeps only the last record of a key. A
     * neighborhood with interests is resolved again at once.
     */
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

    private void join(ActivationRequest request, String descriptor, DecisionBuilder builder) {
        NeighborhoodId id = request.interest().neighborhood();
        NeighborhoodId sameHandle = neighborhoods.sameHandle(id);
        if (sameHandle != null) {
            builder.reply(Reply.refused(request, Refusal.sameHandle(id, sameHandle)));
            return;
        }
        Neighborhood n = neighborhoods.getOrCreate(id);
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
                n.refreshedAt = OptionalLong.of(now);
                begin(n, builder);
            } else {
                refreshes.ended(id);
            }
        }
    }

    /** Starts a resolution at once, bypassing the refresh queue, because a request is waiting for the result. */
    private void resolve(Neighborhood n, DecisionBuilder builder) {
        refreshes.remove(n.id);
        n.refreshedAt = OptionalLong.empty();
        begin(n, builder);
    }

    private void begin(Neighborhood n, DecisionBuilder builder) {
        n.state = State.RESOLVING;
        n.restarts = 0;
        neighborhoods.cancelLinger(n);
        requestResolution(n, builder);
    }

    private void requestResolution(Neighborhood n, DecisionBuilder builder) {
        n.since.clear();
        UnknownReferences unknown = n.isHeld() ? UnknownReferences.LEAVE_OUT : UnknownReferences.REFUSE;
        builder.resolutions.add(new Resolve(n.id, n.descriptor, unknown, refreshes.isRunning(n.id)));
    }

    private void accept(Neighborhood n, ActivationRequest request, Outcome outcome, DecisionBuilder builder) {
        if (n.admits(request)) {
            neighborhoods.cancelLinger(n);
        }
        builder.accept(n, request, outcome);
    }

    private DecisionBuilder builder() {
        return new DecisionBuilder(() -> new EpochVersion(epoch, ++version));
    }
}
