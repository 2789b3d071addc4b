package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.world.filter.SpatialFilter;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A notification to edges about the current state of a neighborhood, for example after a change of the world model.
 *
 * @param edges the recipients, at least one
 * @param worldVersion the world version of the neighborhood's spatial filter
 * @param entityCount the number of entities in the spatial filter
 * @param missing the references that were left out, because they are missing from the world model or have no geometry
 * @param failure the reason why the last resolution failed, so that the spatial filter may be out of date; empty if it
 *     succeeded
 * @param warning see {@link SpatialFilter#warning}
 * @param area see {@link SpatialFilter#area}
 */
record StatusUpdate(
        NeighborhoodId neighborhood,
        Set<EdgeId> edges,
        long worldVersion,
        int entityCount,
        List<EntityId> missing,
        String failure,
        String warning,
        @Nullable ByteBuffer area) {

    /** An edge, and a neighborhood whose status that edge needs. */
    record Recipient(NeighborhoodId neighborhood, EdgeId edge) {}

    StatusUpdate {
        edges = Set.copyOf(edges);
        missing = List.copyOf(missing);
    }
}
