package io.hereabouts.cli.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.List;

/**
 * The parts of a {@link Resolution} that {@code resolve} prints.
 *
 * @param entities a world model that has at least the entities of the stages
 */
record ResolutionReport(
        long worldVersion,
        List<List<EntityId>> stages,
        List<EntityId> selected,
        int movingReferences,
        List<String> warnings,
        WorldModel entities) {

    static ResolutionReport of(NeighborhoodDescriptor descriptor, Resolution resolution, WorldModel world)
            throws WorldUnavailableException {
        return new ResolutionReport(
                resolution.worldVersion(),
                resolution.stages(),
                resolution.selected(),
                resolution.movingReferences().size(),
                resolution.warnings(descriptor, world),
                world);
    }
}
