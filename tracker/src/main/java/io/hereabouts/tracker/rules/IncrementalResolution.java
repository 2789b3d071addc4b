package io.hereabouts.tracker.rules;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.memory.InMemoryWorld;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds out which changed entities are in a neighborhood, without reading its other entities. Whether a stage selects
 * an entity depends only on that entity and on the stage's references. While the references are unchanged, a world
 * model with only these and the changed entities therefore gives the same answer as the whole one. Immutable.
 *
 * @param footprint the footprint of the whole resolution
 * @param ofReferences the part of the footprint that the references depend on
 * @param references the named references, and the entities of the stages that a later stage refers to
 */
record IncrementalResolution(
        NeighborhoodDescriptor descriptor, Footprint footprint, Footprint ofReferences, List<EntityId> references) {

    /**
     * The effect of changes on a neighborhood.
     *
     * @param changed the ids of the entities that may have changed
     * @param selected those of these entities that are in the neighborhood now
     */
    record Difference(Set<EntityId> changed, List<PhysicalEntity> selected) {}

    static IncrementalResolution of(NeighborhoodDescriptor descriptor, Resolution resolution) {
        Footprint footprint = resolution.footprint();
        List<EntityId> references = new ArrayList<>(footprint.named());
        List<Footprint.Reach> reaches = new ArrayList<>();
        descriptor.stages().stream()
                .flatMap(stage -> stage.from().stream())
                .distinct()
                .forEach(earlier -> {
                    references.addAll(resolution.stages().get(earlier));
                    reaches.add(footprint.reaches().get(earlier));
                });
        return new IncrementalResolution(descriptor, footprint, new Footprint(footprint.named(), reaches), references);
    }

    /**
     * Returns the effect of changes, or empty if the whole neighborhood must be resolved again.
     *
     * @param maxChanged the number of changed entities above which a whole resolution is cheaper
     */
    Optional<Difference> after(List<WorldChange> changes, WorldModel world, int maxChanged)
            throws WorldUnavailableException {
        Set<EntityId> changed = new HashSet<>();
        for (WorldChange change : changes) {
            if (change.isEverything() || ofReferences.isTouchedBy(change)) {
                return Optional.empty();
            }
            if (footprint.isTouchedBy(change)) {
                changed.addAll(change.ids());
            }
        }
        if (changed.size() > maxChanged) {
            return Optional.empty();
        }
        ChangeSet.Builder needed = ChangeSet.builder();
        world.entities(references, needed::upsert);
        world.entities(List.copyOf(changed), needed::upsert);
        try (InMemoryWorld part = new InMemoryWorld(ResolutionLimits.DEFAULT)) {
            part.apply(needed.build());
            List<PhysicalEntity> selected = new ArrayList<>();
            part.entities(
                    part.resolve(descriptor).selected().stream()
                            .filter(changed::contains)
                            .toList(),
                    selected::add);
            return Optional.of(new Difference(changed, selected));
        } catch (UnresolvableException e) {
            return Optional.empty();
        }
    }
}
