package io.hereabouts.resolver.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.geometry.NearBoxes;
import io.hereabouts.model.geometry.PreparedStage;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.schemas.expression.EntityFilter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * Finds the entities of one stage. Each candidate is decided as it comes. O(candidates · log references + pairs that
 * are near), plus the size of the categories if what is far from every reference belongs to the stage. For one thread.
 */
final class StageSearch {

    private static final int BOXES_AT_A_TIME = 10_000;

    private final Stage stage;
    private final @Nullable EntityFilter filter;
    private final PreparedStage prepared;
    private final Set<EntityId> excluded;
    private final Deadline deadline;

    /** @param excluded the entities among the references */
    StageSearch(Stage stage, List<Geometry> references, Set<EntityId> excluded, Deadline deadline) {
        this.stage = stage;
        this.filter = stage.filter() == null ? null : EntityFilter.compile(stage.filter());
        // Without references, NONE holds for every candidate.
        this.prepared =
                new PreparedStage(stage.where(), stage.isSpatial() ? stage.match() : Quantifier.NONE, references);
        this.excluded = excluded;
        this.deadline = deadline;
    }

    /** The ids of the stage's entities, sorted and without duplicates. Each goes to the sink as well, at least once. */
    <X extends Exception> List<EntityId> find(WorldView<X> world, WorldView.Sink each) throws X, UnresolvableException {
        List<EntityId> found = new ArrayList<>();
        WorldView.Sink decide = (id, geometry, properties) -> {
            if (!excluded.contains(id) && passesFilter(id, properties) && isIn(geometry)) {
                found.add(id);
                each.accept(id, geometry, properties);
            }
        };
        if (prepared.reachesEverywhere()) {
            world.all(stage, decide);
        } else {
            propose(world, decide);
        }
        return sortedDistinct(found);
    }

    /** The same ids, without a look at the geometries of entities that are far from every reference. */
    <X extends Exception> List<EntityId> findIds(WorldView<X> world) throws X, UnresolvableException {
        if (!prepared.holdsIfFar()) {
            return find(world, (id, geometry, properties) -> {});
        }
        Set<EntityId> ruledOut = new HashSet<>(excluded);
        propose(world, (id, geometry, properties) -> {
            if (!isIn(geometry)) {
                ruledOut.add(id);
            }
        });
        return allBut(ruledOut, world);
    }

    /** The ids of the other entities of the stage's categories that pass its filter, sorted and without duplicates. */
    <X extends Exception> List<EntityId> allBut(Set<EntityId> ruledOut, WorldView<X> world)
            throws X, UnresolvableException {
        List<EntityId> found = new ArrayList<>();
        world.ids(stage, (id, properties) -> {
            if (!ruledOut.contains(id) && passesFilter(id, properties)) {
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
            List<Envelope> batch = merged.subList(from, Math.min(merged.size(), from + BOXES_AT_A_TIME));
            world.near(stage, batch, (id, geometry, properties) -> {
                deadline.spend(1);
                if (merged.size() == 1 || seen.add(id)) {
                    each.accept(id, geometry, properties);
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

    private boolean passesFilter(EntityId id, EntityProperties properties) throws UnresolvableException {
        if (filter == null) {
            return true;
        }
        deadline.check();
        return filter.test(id.value(), properties.values());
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
