package io.hereabouts.resolver.filters;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.filter.SpatialFilter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/**
 * Simulates one owner of {@code filters}, from restoring its state until it dies, and asserts that its replies to edges
 * are correct.
 *
 * <p>The parameter {@code writes} of its methods is the number of writes after which the owner dies. With {@link #ALL},
 * the owner survives.
 */
final class SimulatedOwner {

    static final int PARTITIONS = 4;
    static final long LINGER = 12;
    static final int ALL = Integer.MAX_VALUE;

    private final Random random;
    private final SimulatedWorld world;
    private final SimulatedFilters filters;
    private final SimulatedEdges edges;
    private final FilterRegistry registry;

    private final TreeSet<Long> unfinished = new TreeSet<>();
    /** The running resolutions with their results. A result is empty until the resolution has read the world. */
    private final Map<NeighborhoodId, Optional<SpatialFilter>> resolving = new HashMap<>();
    /** The neighborhoods whose resolution is refused if their reference is missing. */
    private final Set<NeighborhoodId> strict = new HashSet<>();
    /** The interests that this owner has restored or accepted, and that were not withdrawn. */
    private final Set<Interest> admitted = new HashSet<>();
    /** For each interest, the offset of the last withdrawal that this owner has read. */
    private final Map<Interest, Long> withdrawals = new HashMap<>();
    /** For each neighborhood that this owner has resolved, the world version of its last resolution. */
    private final Map<NeighborhoodId, Long> resolvedVersions = new HashMap<>();
    /** For each running resolution, the number of times that it was restarted. */
    private final Map<NeighborhoodId, Integer> overtaken = new HashMap<>();

    private final long loadedEnd;
    private long next;
    /** The world version in which the references were checked, or 0 if they have not been checked yet. */
    private long checked;

    /**
     * Creates an owner and restores its state from {@code filters}.
     *
     * @param committed the offset in {@code interests} at which the owner continues to read
     */
    SimulatedOwner(
            Random random,
            SimulatedWorld world,
            SimulatedFilters filters,
            SimulatedEdges edges,
            long committed,
            long now) {
        this.random = random;
        this.world = world;
        this.filters = filters;
        this.edges = edges;
        this.loadedEnd = edges.end();
        this.next = committed;
        FilterInventory inventory = filters.inventory();
        this.registry = new FilterRegistry(
                inventory,
                Math.max(inventory.highestEpoch(), filters.lateEpoch()) + 1,
                PARTITIONS,
                LINGER,
                1,
                descriptor -> SimulatedWorld.footprint(NeighborhoodId.of(descriptor)));
        long version = random.nextInt(10) == 0 ? 0 : world.version();
        admitted.addAll(edges.held().keySet());
        perform(registry.reconcile(edges.held(), version, now), ALL);
        if (random.nextInt(10) > 0) {
            check(ALL);
        }
    }

    /** Reports to the registry which references are missing from the world, unless that was done before. */
    private void check(int writes) {
        if (checked == 0) {
            checked = world.version();
            perform(registry.checked(world.missing(registry.references())), writes);
        }
    }

    /** Passes the next change of the world to the registry. */
    void hear(long now, int writes) {
        check(writes);
        long seen = registry.appliedVersion();
        if (seen == 0) {
            perform(
                    registry.changed(WorldChange.everything(world.version()), now)
                            .decision(),
                    writes);
            return;
        }
        for (WorldChange change : world.after(seen)) {
            perform(registry.changed(change, now).decision(), writes);
        }
    }

    /** Returns the offset in {@code interests} at which a successor must continue to read. */
    long frontier() {
        return unfinished.isEmpty() ? next : unfinished.first();
    }

    /** Processes the next record of {@code interests}, if there is one. */
    void read(long now, int writes) {
        if (next == edges.end()) {
            return;
        }
        long offset = next++;
        SimulatedEdges.Said said = edges.said(offset);
        Interest interest = said.interest();
        InputOffset input = new InputOffset(0, offset);
        unfinished.add(offset);
        if (said.requestId() != null) {
            ActivationRequest request = new ActivationRequest(interest, said.requestId(), input);
            perform(registry.join(request, SimulatedEdges.descriptor(interest)), writes);
        } else if (isOutdated(interest, offset)) {
            unfinished.remove(offset);
        } else {
            admitted.remove(interest);
            withdrawals.put(interest, offset);
            perform(registry.leave(interest, input, now), writes);
        }
    }

    private boolean isOutdated(Interest interest, long offset) {
        for (long later = offset + 1; later < loadedEnd; later++) {
            if (edges.said(later).interest().equals(interest)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Advances a random running resolution. It reads the world, and passes its result to the registry either at once or
     * in a later call.
     */
    void resolveOne(long now, int writes) {
        List<NeighborhoodId> all = resolving.keySet().stream().sorted().toList();
        if (all.isEmpty()) {
            return;
        }
        NeighborhoodId id = all.get(random.nextInt(all.size()));
        Optional<SpatialFilter> found = resolving.getOrDefault(id, Optional.empty());
        if (found.isEmpty()) {
            found = Optional.of(world.resolve(id, PARTITIONS));
            resolving.put(id, found);
            if (random.nextBoolean()) {
                return;
            }
        }
        resolving.remove(id);
        boolean refuses = strict.contains(id) && !found.orElseThrow().unknown().isEmpty();
        if (id.equals(SimulatedWorld.REFUSED) || refuses) {
            perform(
                    registry.refused(id, new Refusal(ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, "unknown"), now),
                    writes);
        } else if (world.isUnavailable() && nobodyWaits(id)) {
            perform(registry.refused(id, new Refusal(ReasonCode.QUOTA_EXCEEDED, "unavailable"), now), writes);
        } else {
            resolved(id, found.orElseThrow(), now, writes);
        }
    }

    private void resolved(NeighborhoodId id, SpatialFilter found, long now, int writes) {
        Decision decision = registry.resolved(id, found, now);
        if (decision.resolutions().stream()
                .anyMatch(again -> again.neighborhood().equals(id))) {
            overtaken.merge(id, 1, Integer::sum);
        } else {
            resolvedVersions.put(id, found.worldVersion());
            filters.installed(id, decision.writes().size() <= writes ? found.worldVersion() : 0);
        }
        perform(decision, writes);
        if (!resolving.containsKey(id)) {
            overtaken.remove(id);
        }
    }

    private boolean nobodyWaits(NeighborhoodId id) {
        return unfinished.stream()
                .noneMatch(
                        offset -> edges.said(offset).interest().neighborhood().equals(id));
    }

    /** Runs the registry's timers that have expired. */
    void tick(long now, int writes) {
        perform(registry.runTimers(now), writes);
    }

    /** Reports a late write of a former owner to the registry. */
    void observe(Write write) {
        Decision decision = write instanceof Write.PutInterest w
                ? registry.observed(w.partition(), w.interest(), w.epochVersion())
                : write instanceof Write.DropInterest w
                        ? registry.observed(w.partition(), w.interest(), w.epochVersion())
                        : write instanceof Write.PutSlice w
                                ? registry.observed(w.partition(), w.neighborhood(), w.epochVersion())
                                : registry.observed(
                                        write.partition(),
                                        ((Write.DropSlice) write).neighborhood(),
                                        write.epochVersion());
        perform(decision, ALL);
    }

    /** Processes all remaining interests, world changes and resolutions. */
    void finish(long now) {
        while (next < edges.end() || !resolving.isEmpty() || registry.appliedVersion() < world.version()) {
            hear(now, ALL);
            read(now, ALL);
            resolveOne(now, ALL);
        }
    }

    /**
     * Carries out a decision. If it has at least {@code writes} records, the owner dies after writing that many and
     * sends no replies. The remaining records may arrive later.
     */
    private void perform(Decision decision, int writes) {
        filters.write(decision.writes(), writes);
        if (decision.writes().size() >= writes) {
            return;
        }
        for (Decision.Resolve resolve : decision.resolutions()) {
            assertThat(resolving.put(resolve.neighborhood(), Optional.empty()))
                    .as("one resolution at a time of %s", resolve.neighborhood())
                    .isNull();
            strict.remove(resolve.neighborhood());
            if (resolve.unknown() == UnknownReferences.REFUSE) {
                strict.add(resolve.neighborhood());
            }
        }
        decision.done().forEach(input -> unfinished.remove(input.offset()));
        decision.replies().forEach(this::reply);
        decision.statuses().forEach(edges::take);
    }

    private void reply(Reply reply) {
        Interest interest = reply.request().interest();
        InputOffset input = reply.request().input();
        if (input != null) {
            unfinished.remove(input.offset());
        }
        edges.take(reply);
        if (reply.refusal() != null) {
            assertIsRefusedRightly(reply.request());
        } else {
            assertHasWhatWasTold(interest.neighborhood());
            // A request that precedes a withdrawal can be answered after it, while the interest still exists.
            boolean isWithdrawn = input != null && input.offset() < withdrawals.getOrDefault(interest, -1L);
            if (!isWithdrawn && admitted.add(interest)) {
                assertIsAdmittedRightly(interest.neighborhood());
            }
        }
    }

    private void assertIsRefusedRightly(ActivationRequest request) {
        NeighborhoodId id = request.interest().neighborhood();
        if (!id.equals(SimulatedWorld.REFUSED)) {
            assertThat(world.lacksReference(id) || world.referenceChanged(id) > registry.appliedVersion())
                    .as("%s was refused for a reason", request)
                    .isTrue();
        }
    }

    private void assertIsAdmittedRightly(NeighborhoodId id) {
        // The lookup of references tells nothing about a neighborhood that this owner has resolved itself.
        long known = Math.max(resolvedVersions.getOrDefault(id, checked), registry.appliedVersion());
        if (!id.isEverywhere() && world.referenceChanged(id) <= known && overtaken.getOrDefault(id, 0) < 3) {
            assertThat(world.lacksReference(id))
                    .as("the reference of %s, which somebody new got, is gone", id)
                    .isFalse();
        }
    }

    private void assertHasWhatWasTold(NeighborhoodId id) {
        if (world.changed(id) <= registry.appliedVersion() && overtaken.getOrDefault(id, 0) < 3) {
            Interest any = new Interest(id, TopicFilter.parse("none"), EdgeId.of("none"));
            SimulatedFilters.expected(Set.of(any), world, PARTITIONS).forEach((key, value) -> {
                if (!value.isEmpty()) {
                    assertThat(filters.live()).as("what was told of %s", id).containsEntry(key, value);
                }
            });
        }
    }
}
