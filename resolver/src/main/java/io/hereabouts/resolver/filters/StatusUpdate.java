package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What became of a neighborhood that edges hold when the world changed.
 *
 * @param edges that hold it, at least one
 * @param worldVersion that its spatial filter is of
 * @param entityCount of its spatial filter
 * @param missing references that are gone and were left out
 * @param failure why it could not be resolved again, so that its spatial filter is an older one; empty if it was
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

    StatusUpdate {
        edges = Set.copyOf(edges);
        missing = List.copyOf(missing);
    }
}
