package io.hereabouts.perf.papers;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/**
 * A synthetic set of (neighborhood, entity) pairs. All neighborhoods have the same size, and every member belongs to
 * the same number of neighborhoods.
 *
 * @param neighborhoods the number of neighborhoods
 * @param entities the number of entities in each neighborhood
 * @param fanOut the number of neighborhoods that a lookup finds; 0 means that only entities outside all neighborhoods
 *     are looked up
 */
record MappingCase(int neighborhoods, int entities, int fanOut) {

    /** A case without neighborhoods, for a mapping that the caller fills. */
    static final MappingCase NONE = new MappingCase(0, 1, 1);

    String name() {
        return String.format(Locale.ROOT, "%,d neighborhoods of %,d, fan-out %d", neighborhoods, entities, fanOut);
    }

    /**
     * Returns the number of neighborhoods that each member belongs to. At fan-out 0 this is 1, because the
     * neighborhoods still have members, although those are never looked up.
     */
    private int memberships() {
        return Math.max(1, fanOut);
    }

    private int members() {
        return Math.max(1, (int) ((long) neighborhoods * entities / memberships()));
    }

    static NeighborhoodId neighborhood(int n) {
        return NeighborhoodId.ofCanonical("perf " + n);
    }

    List<EntityId> entitiesOf(int n) {
        List<EntityId> of = new ArrayList<>(entities);
        for (int i = 0; i < entities; i++) {
            of.add(entity("perf/entity/", ((long) n * entities + i) % members()));
        }
        return of;
    }

    /** Returns a random entity to look up. At fan-out 0, the entity is in no neighborhood. */
    EntityId draw(Random random) {
        return entity(fanOut == 0 ? "perf/stranger/" : "perf/entity/", random.nextInt(members()));
    }

    private static EntityId entity(String prefix, long number) {
        return EntityId.of(prefix + number);
    }
}
