package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.geometry.NearBoxes;
import io.hereabouts.model.geometry.PreparedStage;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.schemas.expression.EntityFilter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * The search for the entities of one stage. Each candidate is tested as it is read, so candidates are not kept in
 * memory.
 *
 * <p>The cost is O(candidates · log references + pairs of a candidate and a nearby reference). If the stage selects
 * candidates that are far from every reference, all entities of its categories are read too. Not thread-safe.
 */
final class StageSearch {

    private static final int BOXES_AT_A_TIME = 10_000;

    private final Stage stage;
    private final @Nullable EntityFilter filter;
    private final MissingProperties missingProperties;
    private final PreparedStage prepared;
    private final Set<EntityId> excluded;
    private final Deadline deadline;

    /**
     * Prepares the search.
     *
     * @param excluded the ids of the references that are entities, because a stage never selects its own references
     */
    StageSearch(Stage stage, List<Geometry> references, Set<EntityId> excluded, Deadline deadline) {
        this.stage = stage;
        this.filter = stage.filter() == null ? null : EntityFilter.compile(stage.filter());
        this.missingProperties = new MissingProperties(filter == null ? Set.of() : filter.propertiesRead());
        this.prepared = stage.isSpatial()
                ? new PreparedStage(stage.where(), stage.match(), references)
                : PreparedStage.everywhere();
        this.excluded = excluded;
        this.deadline = deadline;
    }

    /**
     * Returns the ids of the stage's entities, sorted and without duplicates. Also passes each of these entities with
     * its geometry to {@code each}, at least once.
     */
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

    /**
     * Returns the ids of the stage's entities, like {@link #find}, but avoids reading the geometries of entities that
     * are far from every reference.
     */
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

    /**
     * Returns the ids of all entities of the stage's categories that pass the stage filter and are not in
     * {@code ruledOut}. The list is sorted and has no duplicates.
     */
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

    /**
     * Passes the candidates near the references to {@code each}. The world model returns a large candidate once for
     * each box that it intersects. Such duplicates are removed here, because testing each of them would take quadratic
     * time.
     */
    private <X extends Exception> void propose(WorldView<X> world, WorldView.Sink each)
            throws X, UnresolvableException {
        List<Envelope> merged = NearBoxes.merged(prepared.boxes());
        Set<EntityId> seen = new HashSet<>();
        // Check the deadline between batches of boxes, because a search that finds no candidates also takes time.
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

    /** Returns this stage's part of the footprint: the categories and boxes in which a change can affect the result. */
    Footprint.Reach reach() {
        boolean everywhere = prepared.reachesEverywhere();
        return new Footprint.Reach(
                stage.categories(),
                everywhere,
                everywhere ? List.of() : NearBoxes.atMost(Footprint.MAX_BOXES, prepared.boxes()));
    }

    /** Returns a warning if the filter reads a property that none of the candidates tested so far has. */
    Optional<CategoryWarning> propertyWarning(int stageIndex) {
        return missingProperties
                .warning(stageIndex)
                .map(text -> new CategoryWarning(stage.categories().get(0), text));
    }

    private boolean passesFilter(EntityId id, EntityProperties properties) throws UnresolvableException {
        if (filter == null) {
            return true;
        }
        deadline.check();
        missingProperties.add(properties.values().keySet());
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
