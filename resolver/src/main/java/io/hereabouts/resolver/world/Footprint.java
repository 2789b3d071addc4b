package io.hereabouts.resolver.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.locationtech.jts.geom.Envelope;

/**
 * What a resolution depended on: as long as a change of the world does not touch it, resolving again gives the same.
 *
 * <p>Each stage's outcome depends on three things only: the entities that the descriptor names; the outcome of earlier
 * stages, whose members lie in the reach of those stages; and its candidates. A candidate that is near no reference is
 * in the stage or not by its category alone (see {@link Locality}). If it is not, only candidates in boxes around the
 * references count. Immutable.
 *
 * @param named entities that the descriptor names as references, whether they exist or not
 * @param reaches of the stages, by stage index; then those added by {@link #and}
 */
public record Footprint(Set<EntityId> named, List<Reach> reaches) {

    /** How many boxes a stage keeps; more of them are joined to larger ones. */
    static final int MAX_BOXES = 64;

    public Footprint {
        named = Set.copyOf(named);
        reaches = List.copyOf(reaches);
    }

    /**
     * Which candidates count in one stage.
     *
     * @param categories that the stage selects
     * @param everywhere true if all of them count
     * @param boxes lon/lat; if not everywhere, those that meet one of these count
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

    /** The footprint of a resolution of which only the descriptor is known. */
    public static Footprint unknown(NeighborhoodDescriptor descriptor) {
        return new Footprint(
                named(descriptor),
                descriptor.stages().stream()
                        .map(stage -> new Reach(stage.categories(), true, List.of()))
                        .toList());
    }

    /** The entities that a descriptor names. */
    public static Set<EntityId> named(NeighborhoodDescriptor descriptor) {
        Set<EntityId> named = new HashSet<>();
        descriptor.stages().forEach(stage -> named.addAll(stage.named()));
        return named;
    }

    /** This footprint, and every entity of these categories. */
    public Footprint and(List<Category> categories) {
        List<Reach> more = new ArrayList<>(reaches);
        more.add(new Reach(categories, true, List.of()));
        return new Footprint(named, more);
    }

    /** False if resolving again after the change gives the same. */
    public boolean isTouchedBy(WorldChange change) {
        return change.touchesAny(named) || reaches.stream().anyMatch(reach -> reach.isTouchedBy(change));
    }
}
