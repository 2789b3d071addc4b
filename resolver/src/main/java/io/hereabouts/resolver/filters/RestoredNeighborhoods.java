package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.resolver.filters.Neighborhood.State;
import io.hereabouts.resolver.world.Footprint;
import io.hereabouts.resolver.world.MissingEntities;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;

/**
 * Finds out what {@code filters} does not say about the neighborhoods that were restored: which of their references the
 * world no longer has, and whether their edges were notified of how they are. A former owner may have been killed
 * before it notified them.
 *
 * <p>The world is asked once about all references. Until it has answered, a new request for a neighborhood with
 * references has it resolved again. When all changes up to that answer are known, edges are notified of how each
 * neighborhood is that these changes do not touch; it does no harm if they knew. That is one record for each pair of a
 * neighborhood and an edge, once in an ownership. For one thread.
 */
final class RestoredNeighborhoods {

    private final Neighborhoods neighborhoods;
    private final Function<String, Footprint> unresolved;

    /** Interests with a late record of a former owner in some partition. */
    private final Set<Interest> unreliable;

    /** The version of the world from which on edges are notified; the largest number if they are not to be notified. */
    private long notifyFrom = Long.MAX_VALUE;

    RestoredNeighborhoods(
            FilterInventory inventory, Neighborhoods neighborhoods, Function<String, Footprint> unresolved) {
        this.neighborhoods = neighborhoods;
        this.unresolved = unresolved;
        this.unreliable = neighborhoods.restore(inventory);
    }

    /** True if this interest, which an edge holds, is in {@code filters} as it should be. */
    boolean isInSync(Interest interest) {
        Neighborhood n = neighborhoods.get(interest.neighborhood());
        return n != null
                && n.state == State.ACTIVE
                && n.slices.equals(n.interests.get(interest))
                && !unreliable.contains(interest);
    }

    /** What a neighborhood depends on; everything of its categories if only a former owner has resolved it. */
    Footprint footprint(Neighborhood n) {
        Footprint footprint = n.footprint == null ? unresolved.apply(n.descriptor) : n.footprint;
        n.footprint = footprint;
        return footprint;
    }

    /** True if a new request may have to be refused: it is not known yet whether the world has all references. */
    boolean hasUncheckedReferences(Neighborhood n) {
        return n.unchecked && !footprint(n).named().isEmpty();
    }

    /** The references of neighborhoods that are held, as far as nobody has looked for them yet. */
    Set<EntityId> references() {
        Set<EntityId> references = new HashSet<>();
        for (Neighborhood n : neighborhoods.all()) {
            if (n.unchecked && n.isHeld()) {
                references.addAll(footprint(n).named());
            }
        }
        return references;
    }

    /** Notes which of the {@link #references} the world does not have. */
    void check(MissingEntities missing) {
        for (Neighborhood n : neighborhoods.all()) {
            if (n.unchecked && n.isHeld()) {
                n.unchecked = false;
                n.unknown = footprint(n).named().stream()
                        .filter(missing.ids()::contains)
                        .sorted()
                        .toList();
            }
        }
        notifyFrom = missing.worldVersion();
    }

    /** Sends, once, the status of the neighborhoods whose slices may be relied on. */
    void notifyEdges(long appliedVersion, DecisionBuilder builder) {
        if (appliedVersion >= notifyFrom) {
            notifyFrom = Long.MAX_VALUE;
            for (Neighborhood n : neighborhoods.all()) {
                if (n.state == State.ACTIVE && n.id.hasMembers()) {
                    builder.notifyEdges(n);
                }
            }
        }
    }
}
