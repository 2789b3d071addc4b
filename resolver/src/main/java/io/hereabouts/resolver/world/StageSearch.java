package io.hereabouts.resolver.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geometry.NearBoxes;
import io.hereabouts.model.geometry.PreparedStage;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Stage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * Finds the entities of one stage. Each candidate is decided as it comes. O(candidates · log references + pairs that
 * are near), plus the size of the categories if what is far from every reference belongs to the stage. For one thread.
 */
final class StageSearch {

    private static final int BOXES_AT_A_TIME = 10_000;

    private final Stage stage;
    private final PreparedStage prepared;
    private final Set<EntityId> excluded;
    private final Deadline deadline;

    /** @param excluded the entities among the references */
    StageSearch(Stage stage, List<Geometry> references, Set<EntityId> excluded, Deadline deadline) {
        this.stage = stage;
        // every candidate is related to none of no references
        this.prepared =
                new PreparedStage(stage.where(), stage.isSpatial() ? stage.match() : Quantifier.NONE, references);
        this.excluded = excluded;
        this.deadline = deadline;
    }

    /** The ids of the stage's entities, sorted and without duplicates. Each goes to the sink as well, at least once. */
    <X extends Exception> List<EntityId> find(WorldView<X> world, WorldView.Sink each) throws X, UnresolvableException {
        List<EntityId> found = new ArrayList<>();
        WorldView.Sink decide = (id, geometry) -> {
            if (!excluded.contains(id) && isIn(geometry)) {
                found.add(id);
                each.accept(id, geometry);
            }
        };
        if (prepared.reachesEverywhere()) {
            world.all(stage.categories(), decide);
        } else {
            propose(world, decide);
        }
        return sortedDistinct(found);
    }

    /** The same ids, without a look at the geometries of entities that are far from every reference. */
    <X extends Exception> List<EntityId> findIds(WorldView<X> world) throws X, UnresolvableException {
        if (!prepared.holdsIfFar()) {
            return find(world, (id, geometry) -> {});
        }
        Set<EntityId> ruledOut = new HashSet<>(excluded);
        propose(world, (id, geometry) -> {
            if (!isIn(geometry)) {
                ruledOut.add(id);
            }
        });
        return allBut(ruledOut, stage, world);
    }

    /** The ids of the other entities of the stage's categories, sorted and without duplicates. */
    static <X extends Exception> List<EntityId> allBut(Set<EntityId> ruledOut, Stage stage, WorldView<X> world)
            throws X, UnresolvableException {
        List<EntityId> found = new ArrayList<>();
        world.ids(stage.categories(), id -> {
            if (!ruledOut.contains(id)) {
                found.add(id);
            }
        });
        return sortedDistinct(found);
    }

    /** A large candidate comes with each box that it meets; to decide it each time would be quadratic. */
    private <X extends Exception> void propose(WorldView<X> world, WorldView.Sink each)
            throws X, UnresolvableException {
        List<Envelope> merged = NearBoxes.merged(prepared.boxes());
        Set<EntityId> seen = new HashSet<>();
        // a search that finds nothing takes time too, so the deadline is checked between batches of boxes
        for (int from = 0; from < merged.size(); from += BOXES_AT_A_TIME) {
            if (from > 0) {
                deadline.check();
            }
            world.near(stage, merged.subList(from, Math.min(merged.size(), from + BOXES_AT_A_TIME)), (id, geometry) -> {
                deadline.spend(1);
                if (merged.size() == 1 || seen.add(id)) {
                    each.accept(id, geometry);
                }
            });
        }
    }

    /** Which candidates count. */
    Footprint.Reach reach() {
        boolean everywhere = prepared.reachesEverywhere();
        return new Footprint.Reach(
                stage.categories(),
                everywhere,
                everywhere ? List.of() : NearBoxes.atMost(Footprint.MAX_BOXES, prepared.boxes()));
    }

    private boolean isIn(Geometry candidate) throws UnresolvableException {
        deadline.check();
        return prepared.holds(candidate, deadline);
    }

    private static List<EntityId> sortedDistinct(List<EntityId> ids) {
        ids.sort(null);
        int distinct = 0;
        for (EntityId id : ids) {
            if (distinct == 0 || !id.equals(ids.get(distinct - 1))) {
                ids.set(distinct++, id);
            }
        }
        return List.copyOf(ids.subList(0, distinct));
    }
}
