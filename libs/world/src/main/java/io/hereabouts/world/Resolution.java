package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.locationtech.jts.geom.Geometry;

/**
 * The result of resolving a neighborhood descriptor against one version of the world model. Immutable.
 *
 * @param worldVersion the world version from which the whole result was computed
 * @param stages the entities of each stage, by stage index; each list is sorted and has no duplicates
 * @param selected the entities of the neighborhood, which are the union of the stages that the descriptor selects;
 *     sorted and without duplicates
 * @param unknown the sorted references that were left out, because they are missing from the world model or have no
 *     geometry
 * @param footprint the part of the world model that the result depends on
 * @param movingReferences the geometries with which a moving stage compares locations, in a deterministic order. A
 *     moving stage contains every entity of its categories that passes its filter, because any of them may move into
 *     its area.
 * @param positions the entities that the descriptor names and that have no geometry, each with the position at which it
 *     was placed; empty if it had none, and was left out
 * @param filterWarnings a warning for each empty stage whose filter reads a property that none of its candidates has
 */
public record Resolution(
        long worldVersion,
        List<List<EntityId>> stages,
        List<EntityId> selected,
        List<EntityId> unknown,
        Footprint footprint,
        List<Geometry> movingReferences,
        Map<EntityId, Optional<Location>> positions,
        List<CategoryWarning> filterWarnings) {

    public Resolution {
        stages = stages.stream().map(List::copyOf).toList();
        selected = List.copyOf(selected);
        unknown = List.copyOf(unknown);
        movingReferences = List.copyOf(movingReferences);
        positions = Map.copyOf(positions);
        filterWarnings = List.copyOf(filterWarnings);
    }

    /**
     * Creates a resolution whose neighborhood is the union of the selected stages.
     *
     * @param stages the entities of each stage; each list must be sorted and free of duplicates
     * @param select the indexes of the selected stages
     */
    public static Resolution of(
            long worldVersion,
            List<List<EntityId>> stages,
            List<Integer> select,
            Collection<EntityId> unknown,
            Footprint footprint,
            List<Geometry> movingReferences,
            Map<EntityId, Optional<Location>> positions,
            List<CategoryWarning> filterWarnings) {
        List<EntityId> selected = select.size() == 1
                ? stages.get(select.get(0))
                : select.stream()
                        .flatMap(i -> stages.get(i).stream())
                        .distinct()
                        .sorted()
                        .toList();
        return new Resolution(
                worldVersion,
                stages,
                selected,
                unknown.stream().sorted().toList(),
                footprint,
                movingReferences,
                positions,
                filterWarnings);
    }

    /** Returns all warnings for the author of the descriptor, who may read the world model. */
    public List<String> warnings(NeighborhoodDescriptor descriptor, WorldModel world) throws WorldUnavailableException {
        List<String> warnings = new ArrayList<>();
        positionWarning().ifPresent(warnings::add);
        CategoryWarning.in(descriptor, this, world).forEach(warning -> warnings.add(warning.text()));
        StageFilterHint.of(descriptor, this, world).ifPresent(warnings::add);
        return warnings;
    }

    /** Returns a warning if some references have neither a geometry nor a recent position. */
    public Optional<String> positionWarning() {
        List<EntityId> lost = positions.entrySet().stream()
                .filter(each -> each.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        return lost.stream()
                .findFirst()
                .map(first -> lost.size() == 1
                        ? "entity '" + first + "' has no recent position, so it is left out until it reports one"
                        : "entity '" + first + "' and " + (lost.size() - 1)
                                + " more have no recent position, so they are left out until they report one");
    }
}
