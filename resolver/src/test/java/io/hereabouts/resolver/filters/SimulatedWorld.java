package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.MissingEntities;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldChange.Touched;
import io.hereabouts.world.filter.SpatialFilter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.locationtech.jts.geom.Envelope;

/**
 * Simulates the members of neighborhoods and their changes from one world version to the next. Each neighborhood
 * depends on one category and one reference. While the reference is deleted, the neighborhood has one member less.
 */
final class SimulatedWorld {

    /** A neighborhood that is always refused. */
    static final NeighborhoodId REFUSED = NeighborhoodId.ofCanonical("n6");

    private static final long FIRST = 1;

    private final Random random;
    private final Map<NeighborhoodId, TreeSet<EntityId>> entities = new HashMap<>();
    private final List<WorldChange> changes = new ArrayList<>();
    private final Map<NeighborhoodId, Long> changed = new HashMap<>();
    private final Set<EntityId> gone = new HashSet<>();
    private final Map<NeighborhoodId, Long> referenceChanged = new HashMap<>();
    private boolean settled;

    SimulatedWorld(Random random) {
        this.random = random;
    }

    void add(NeighborhoodId id, int size) {
        TreeSet<EntityId> members = new TreeSet<>();
        for (int e = 0; e < size; e++) {
            members.add(someEntity());
        }
        entities.put(id, members);
        changed.put(id, FIRST);
    }

    /** Ends the simulated outages, so that the world is always available from now on. */
    void settle() {
        settled = true;
    }

    /** Returns true at random to simulate an outage, until {@link #settle} is called. */
    boolean isUnavailable() {
        return !settled && random.nextInt(8) == 0;
    }

    long version() {
        return FIRST + changes.size();
    }

    /** Adds a random entity to the neighborhood, or removes one. */
    void change(NeighborhoodId id) {
        TreeSet<EntityId> members = entities.computeIfAbsent(id, x -> new TreeSet<>());
        EntityId entity = members.isEmpty() || random.nextBoolean() ? someEntity() : members.first();
        if (!members.remove(entity)) {
            members.add(entity);
        }
        touch(id, entity);
        changed.put(id, version());
    }

    /** Deletes the reference of the neighborhood, or restores it if it is deleted. */
    void changeReference(NeighborhoodId id) {
        EntityId reference = reference(id);
        if (!gone.remove(reference)) {
            gone.add(reference);
        }
        touch(reference, Category.of("references"));
        changed.put(id, version());
        referenceChanged.put(id, version());
    }

    boolean lacksReference(NeighborhoodId id) {
        return gone.contains(reference(id));
    }

    /** Returns the world version in which the neighborhood's reference was last deleted or restored. */
    long referenceChanged(NeighborhoodId id) {
        return referenceChanged.getOrDefault(id, FIRST);
    }

    MissingEntities missing(Set<EntityId> ids) {
        return new MissingEntities(
                version(), ids.stream().filter(gone::contains).collect(Collectors.toSet()), Set.of());
    }

    List<EntityId> unknown(NeighborhoodId id) {
        return lacksReference(id) ? List.of(reference(id)) : List.of();
    }

    /** Makes a change that touches the neighborhood's footprint but leaves its members the same. */
    void touch(NeighborhoodId id) {
        touch(id, someEntity());
    }

    private void touch(NeighborhoodId id, EntityId entity) {
        touch(entity, category(id));
    }

    private void touch(EntityId entity, Category category) {
        Touched touched = new Touched(entity, Set.of(category), List.of(new Envelope(0, 1, 0, 1)));
        changes.add(WorldChange.of(version() + 1, List.of(touched)));
    }

    /** Returns a list with the first change after this version, or an empty list if there is none. */
    List<WorldChange> after(long seen) {
        int index = (int) (seen - FIRST);
        return index < changes.size() ? changes.subList(index, index + 1) : List.of();
    }

    /** Returns the world version in which the neighborhood's members last changed. */
    long changed(NeighborhoodId id) {
        return changed.getOrDefault(id, FIRST);
    }

    SpatialFilter resolve(NeighborhoodId id, int partitions) {
        List<EntityId> members = members(id);
        return SpatialFilter.of(
                new Resolution(
                        version(),
                        List.of(members),
                        members,
                        unknown(id),
                        footprint(id),
                        List.of(),
                        Map.of(),
                        List.of()),
                partitions);
    }

    List<EntityId> members(NeighborhoodId id) {
        TreeSet<EntityId> members = entities.getOrDefault(id, new TreeSet<>());
        return members.stream().skip(lacksReference(id) ? 1 : 0).toList();
    }

    static Footprint footprint(NeighborhoodId id) {
        Footprint.Reach reach = new Footprint.Reach(List.of(category(id)), false, List.of(new Envelope(0, 1, 0, 1)));
        return new Footprint(Set.of(reference(id)), List.of(reach));
    }

    private static EntityId reference(NeighborhoodId id) {
        return EntityId.of("reference of " + id);
    }

    private static Category category(NeighborhoodId id) {
        return Category.of("members/" + id);
    }

    private EntityId someEntity() {
        return EntityId.of("e" + random.nextInt(1_000));
    }
}
