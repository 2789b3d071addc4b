package io.hereabouts.resolver.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geometry.Locality;
import io.hereabouts.model.geometry.NearBoxes;
import io.hereabouts.model.geometry.PreparedReference;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Stage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.index.hprtree.HPRtree;

/**
 * Finds the entities of one stage. Each candidate is decided as it comes, by the references that it is near to; for
 * the others the condition's value is known ({@link Locality}). O(candidates · log references + pairs that are near),
 * plus the size of the categories if what is far from every reference belongs to the stage. For one thread.
 */
final class StageSearch {

    private final Stage stage;
    private final Quantifier match;
    private final Locality locality;
    private final Set<EntityId> excluded;
    private final Deadline deadline;
    private final List<PreparedReference> references = new ArrayList<>();
    /** Around the references; none unless the condition is {@linkplain Locality#bounded bounded}. */
    private final List<Envelope> boxes = new ArrayList<>();

    private final HPRtree referencesByBox = new HPRtree();
    /** The condition's value that decides a candidate as soon as one reference gives it. */
    private final boolean decisive;

    /** @param excluded the entities among the references */
    StageSearch(Stage stage, List<Geometry> references, Set<EntityId> excluded, Deadline deadline) {
        this.stage = stage;
        this.locality = Locality.of(stage.where());
        this.excluded = excluded;
        this.deadline = deadline;
        // without references ALL is as empty as ANY, not the whole category
        this.match = stage.match() == Quantifier.ALL && references.isEmpty() ? Quantifier.ANY : stage.match();
        this.decisive = match != Quantifier.ALL;
        references.forEach(this::add);
    }

    private void add(Geometry geometry) {
        PreparedReference reference = new PreparedReference(geometry);
        references.add(reference);
        if (locality.bounded()) {
            for (Envelope box : locality.near(geometry.getEnvelopeInternal())) {
                boxes.add(box);
                referencesByBox.insert(box, reference);
            }
        }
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
        if (reachesEverywhere()) {
            world.all(stage.categories(), decide);
        } else {
            propose(world, decide);
        }
        return sortedDistinct(found);
    }

    /** The same ids, without a look at the geometries of entities that are far from every reference. */
    <X extends Exception> List<EntityId> findIds(WorldView<X> world) throws X, UnresolvableException {
        if (!locality.bounded() || !isInIfFar()) {
            return find(world, (id, geometry) -> {});
        }
        Set<EntityId> ruledOut = new HashSet<>(excluded);
        propose(world, (id, geometry) -> {
            if (!isIn(geometry)) {
                ruledOut.add(id);
            }
        });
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
        List<Envelope> merged = NearBoxes.merged(boxes);
        Set<EntityId> seen = new HashSet<>();
        world.near(stage, merged, (id, geometry) -> {
            if (merged.size() == 1 || seen.add(id)) {
                each.accept(id, geometry);
            }
        });
    }

    /** Which candidates count. */
    Footprint.Reach reach() {
        boolean everywhere = reachesEverywhere();
        return new Footprint.Reach(
                stage.categories(), everywhere, everywhere ? List.of() : NearBoxes.atMost(Footprint.MAX_BOXES, boxes));
    }

    private boolean reachesEverywhere() {
        return !locality.bounded() || isInIfFar();
    }

    private boolean isInIfFar() {
        return outcome(isDecidedFromAfar(0));
    }

    private boolean isIn(Geometry candidate) throws UnresolvableException {
        deadline.check();
        List<PreparedReference> near = near(candidate);
        boolean decided = isDecidedFromAfar(near.size());
        for (int i = 0; !decided && i < near.size(); i++) {
            if (i > 0) {
                deadline.check();
            }
            decided = near.get(i).satisfies(candidate, stage.where()) == decisive;
        }
        return outcome(decided);
    }

    /**
     * One reference for which it holds puts a candidate into ANY and out of NONE; one for which it fails, out of ALL.
     */
    private boolean outcome(boolean decidedByOne) {
        return decidedByOne == (match == Quantifier.ANY);
    }

    private boolean isDecidedFromAfar(int nearReferences) {
        return nearReferences < references.size() && locality.elsewhere() == decisive;
    }

    /** The references that have to be looked at, each once. */
    private List<PreparedReference> near(Geometry candidate) {
        if (!locality.bounded() || references.size() <= 1) {
            return references;
        }
        @SuppressWarnings("unchecked")
        List<PreparedReference> near = referencesByBox.query(candidate.getEnvelopeInternal());
        // one at the antimeridian has two boxes
        return boxes.size() == references.size()
                ? near
                : near.stream().distinct().toList();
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
