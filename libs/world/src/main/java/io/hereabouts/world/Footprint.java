package io.hereabouts.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.locationtech.jts.geom.Envelope;

/**
 * The part of the world model that a resolution depended on. If a change does not touch the footprint, resolving the
 * neighborhood again would produce the same result.
 *
 * <p>The result of a stage depends only on the entities that the descriptor names, on the results of earlier stages,
 * and on the stage's candidates. The earlier stages are covered by their own {@link Reach}. For a candidate that is far
 * from every reference, the result is the same wherever it is; see {@link Locality}. If the stage rejects such
 * candidates, only the candidates in boxes around the references matter. Immutable.
 *
 * @param named the entities that the descriptor names as references, whether they exist or not
 * @param reaches the reach of each stage, by stage index, followed by the reaches that {@link #and} has added
 */
public record Footprint(Set<EntityId> named, List<Reach> reaches) {

    /**
     * The maximum number of bounding boxes for one stage. If a stage has more boxes, they are merged into larger ones.
     */
    static final int MAX_BOXES = 64;

    public Footprint {
        named = Set.copyOf(named);
        reaches = List.copyOf(reaches);
    }

    /**
     * The candidates that can affect the result of one stage.
     *
     * @param categories the categories of the stage
     * @param everywhere true if every entity of these categories can affect the result, wherever it is
     * @param boxes bounding boxes in lon/lat; unless {@code everywhere} is true, only entities that intersect one of
     *     these boxes can affect the result
     */
    public record Reach(List<Category> categories, boolean everywhere, List<Envelope> boxes) {

        public Reach {
            categories = List.copyOf(categories);
            boxes = List.copyOf(boxes);
        }

        private boolean isTouchedBy(WorldChange change) {
            return everywhere
                    ? change.touches(categories)
                    : boxes.stream().anyMatch(box -> change.touches(categories, box));
        }
    }

    /**
     * Returns a conservative footprint for a descriptor that has not been resolved. It covers the named references, and
     * every entity of the descriptor's categories.
     */
    public static Footprint unknown(NeighborhoodDescriptor descriptor) {
        return new Footprint(
                named(descriptor),
                descriptor.stages().stream()
                        .map(stage -> new Reach(stage.categories(), true, List.of()))
                        .toList());
    }

    /** Returns the ids of the entities that the stages of a descriptor name as references. */
    public static Set<EntityId> named(NeighborhoodDescriptor descriptor) {
        Set<EntityId> named = new HashSet<>();
        descriptor.stages().forEach(stage -> named.addAll(stage.named()));
        return named;
    }

    /** Returns a copy of this footprint that also covers every entity of the given categories. */
    public Footprint and(List<Category> categories) {
        List<Reach> more = new ArrayList<>(reaches);
        more.add(new Reach(categories, true, List.of()));
        return new Footprint(named, more);
    }

    /**
     * Returns true if the change may affect the resolution. If it returns false, resolving again would produce the same
     * result.
     */
    public boolean isTouchedBy(WorldChange change) {
        return change.touchesAny(named) || reaches.stream().anyMatch(reach -> reach.isTouchedBy(change));
    }
}
