package io.hereabouts.resolver.world;

import io.hereabouts.model.entity.EntityId;
import java.util.Collection;
import java.util.List;
import org.locationtech.jts.geom.Geometry;

/**
 * What a neighborhood descriptor means in one version of the world. Immutable.
 *
 * @param worldVersion the version that all of it is from
 * @param stages the entities of each stage, by stage index; each list sorted and without duplicates
 * @param selected the neighborhood: the union of the stages that the descriptor selects, sorted and without duplicates
 * @param unknown references that were left out, because the world does not have them or they have no geometry; sorted
 * @param footprint what of the world it depended on
 * @param movingReferences what a moving stage relates locations to, always in the same order; the entities of such a
 *     stage are all of its categories, since any of them may come there
 */
public record Resolution(
        long worldVersion,
        List<List<EntityId>> stages,
        List<EntityId> selected,
        List<EntityId> unknown,
        Footprint footprint,
        List<Geometry> movingReferences) {

    public Resolution {
        stages = stages.stream().map(List::copyOf).toList();
        selected = List.copyOf(selected);
        unknown = List.copyOf(unknown);
        movingReferences = List.copyOf(movingReferences);
    }

    /** The resolution with these sorted stages and the union of those with the indexes {@code select}. */
    public static Resolution of(
            long worldVersion,
            List<List<EntityId>> stages,
            List<Integer> select,
            Collection<EntityId> unknown,
            Footprint footprint,
            List<Geometry> movingReferences) {
        List<EntityId> selected = select.size() == 1
                ? stages.get(select.get(0))
                : select.stream()
                        .flatMap(i -> stages.get(i).stream())
                        .distinct()
                        .sorted()
                        .toList();
        return new Resolution(
                worldVersion, stages, selected, unknown.stream().sorted().toList(), footprint, movingReferences);
    }
}
