package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.resolver.filters.Neighborhood.State;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.MissingEntities;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;

/**
 * The part of a takeover that recovers two facts which the Kafka topic {@code filters} does not store: which references
 * of the restored neighborhoods are missing from the world model, and whether the edges know the status of these
 * neighborhoods. The former owner may have been killed before it sent a status update.
 *
 * <p>All references are looked up in the world model at once. Until the result arrives, a new interest in a
 * neighborhood with references causes a resolution. When all changes up to the version of the lookup are applied, the
 * edges receive the status of every neighborhood that these changes did not affect. A duplicate status does no harm.
 * The cost is one record for each pair of neighborhood and edge, once per ownership epoch. Not thread-safe.
 */
final class RestoredNeighborhoods {

    private final Neighborhoods neighborhoods;
    private final Function<String, Footprint> unresolved;

    /** The interests whose last record in some partition was written by a zombie. */
    private final Set<Interest> unreliable;

    /**
     * The world version that must be applied before the edges receive status updates. {@code Long.MAX_VALUE} before the
     * references are checked, and after the updates are sent.
     */
    private long notifyFrom = Long.MAX_VALUE;

    RestoredNeighborhoods(
            FilterInventory inventory, Neighborhoods neighborhoods, Function<String, Footprint> unresolved) {
        this.neighborhoods = neighborhoods;
        this.unresolved = unresolved;
        this.unreliable = neighborhoods.restore(inventory);
    }

    /**
     * Returns true if the interest need not be written again. That is the case if its neighborhood is up to date, and
     * exactly the partitions with a slice contain a reliable record of the interest.
     */
    boolean isInSync(Interest interest) {
        Neighborhood n = neighborhoods.get(interest.neighborhood());
        return n != null
                && n.state == State.ACTIVE
                && n.slices.equals(n.interests.get(interest))
                && !unreliable.contains(interest);
    }

    /**
     * Returns the footprint of a neighborhood. If only a former owner has resolved the neighborhood, the footprint is
     * estimated, and covers every entity of its categories.
     */
    Footprint footprint(Neighborhood n) {
        Footprint footprint = n.footprint == null ? unresolved.apply(n.descriptor) : n.footprint;
        n.footprint = footprint;
        return footprint;
    }

    /**
     * Returns true if the neighborhood names references that have not been looked up in the world model yet. A new
     * interest cannot be granted until these references are known to exist.
     */
    boolean hasUncheckedReferences(Neighborhood n) {
        return n.unchecked && !footprint(n).named().isEmpty();
    }

    /**
     * Returns the references that still have to be looked up in the world model, for all neighborhoods with interests.
     */
    Set<EntityId> references() {
        Set<EntityId> references = new HashSet<>();
        for (Neighborhood n : neighborhoods.all()) {
            if (n.unchecked && n.isHeld()) {
                references.addAll(footprint(n).named());
            }
        }
        return references;
    }

    /**
     * Records in each restored neighborhood which of its references are missing from the world model. A neighborhood
     * with a reference without geometry is queued to be resolved again, because only a resolution produces the warning
     * that makes edges follow the reference's position.
     */
    void check(MissingEntities missing, RefreshQueue refreshes) {
        for (Neighborhood n : neighborhoods.all()) {
            if (n.unchecked && n.isHeld()) {
                n.unchecked = false;
                n.unknown = footprint(n).named().stream()
                        .filter(missing.ids()::contains)
                        .sorted()
                        .toList();
                if (n.state == State.ACTIVE
                        && footprint(n).named().stream().anyMatch(missing.withoutGeometry()::contains)) {
                    n.state = State.STALE;
                    refreshes.add(n.id);
                }
            }
        }
        notifyFrom = missing.worldVersion();
    }

    /**
     * Adds a status update for every up-to-date neighborhood. This happens only once, on the first call after
     * {@link #check} at which {@code appliedVersion} has reached the version of the lookup.
     */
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
