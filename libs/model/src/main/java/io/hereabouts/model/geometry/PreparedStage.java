package io.hereabouts.model.geometry;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Quantifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.index.hprtree.HPRtree;

/**
 * Tests candidates against the condition of a stage and all its references. A candidate is compared only with the
 * references near it, because the result for distant references is known from the {@link Locality}. A test takes O(log
 * n + k) for n references of which k are near. Not thread-safe.
 */
public final class PreparedStage {

    private final Condition where;
    private final Quantifier match;
    private final Locality locality;
    private final List<PreparedReference> references = new ArrayList<>();
    private final List<Envelope> boxes = new ArrayList<>();
    private final HPRtree referencesByBox = new HPRtree();
    /** The result for a single reference that decides a candidate: true for ANY and NONE, false for ALL. */
    private final boolean decisive;
    /** Whether some reference has two boxes because it is near the antimeridian, so a query may return it twice. */
    private boolean hasSeveralBoxes;

    /**
     * Prepares a stage's condition, and indexes its references. Without references, the stage selects nothing. So does
     * NONE if no reference has a geometry. By pure logic, ALL and NONE would select every candidate, so deleting
     * entities could widen a grant.
     *
     * @param references valid geometries that are cut at the antimeridian, or EMPTY
     */
    public PreparedStage(Condition where, Quantifier match, List<Geometry> references) {
        boolean selectsNothing =
                match == Quantifier.NONE ? references.stream().allMatch(Geometry::isEmpty) : references.isEmpty();
        this(where, selectsNothing ? Quantifier.ANY : match);
        if (!selectsNothing) {
            references.forEach(this::add);
        }
        referencesByBox.build();
    }

    private PreparedStage(Condition where, Quantifier match) {
        this.where = where;
        this.locality = Locality.of(where);
        this.match = match;
        this.decisive = match != Quantifier.ALL;
    }

    /** Returns a stage without a spatial condition, which holds for every candidate. */
    public static PreparedStage everywhere() {
        return new PreparedStage(Condition.INTERSECTS, Quantifier.NONE);
    }

    private void add(Geometry geometry) {
        PreparedReference reference = new PreparedReference(geometry);
        references.add(reference);
        if (locality.bounded() && !geometry.isEmpty()) {
            List<Envelope> near = locality.near(geometry.getEnvelopeInternal());
            hasSeveralBoxes |= near.size() > 1;
            boxes.addAll(near);
            near.forEach(box -> referencesByBox.insert(box, reference));
        }
    }

    /**
     * Returns the boxes in lon/lat around the references, in which candidates need an exact test. The list is empty if
     * the condition is not {@linkplain Locality#bounded bounded}.
     */
    public List<Envelope> boxes() {
        return Collections.unmodifiableList(boxes);
    }

    /** Returns whether the stage may select a candidate that meets none of the {@link #boxes}. */
    public boolean reachesEverywhere() {
        return !locality.bounded() || holdsIfFar();
    }

    /** Returns whether the stage is known to select every candidate that meets none of the {@link #boxes}. */
    public boolean holdsIfFar() {
        return locality.bounded() && outcome(isDecidedFromAfar(0));
    }

    /**
     * Returns whether the stage's condition holds for a candidate. Compares with as few references as possible.
     *
     * @throws TooComplexException if the budget is exceeded, or a single comparison would take too much work
     */
    public boolean holds(Geometry candidate, WorkBudget budget) {
        return holds(
                candidate.getEnvelopeInternal(), reference -> reference.satisfies(candidate, where, budget), budget);
    }

    private boolean holds(Envelope candidate, Predicate<PreparedReference> comparison, WorkBudget budget) {
        List<PreparedReference> near = near(candidate);
        budget.spend(2L * near.size());
        boolean decided = isDecidedFromAfar(near.size());
        for (int i = 0; !decided && i < near.size(); i++) {
            decided = comparison.test(near.get(i)) == decisive;
        }
        return outcome(decided);
    }

    /**
     * Returns whether the stage's condition may hold somewhere within {@code metres} of a point. The distance is
     * applied to each relation separately, so true may be a false positive. The result false is certain.
     */
    public boolean mayHoldNear(Geometry point, double metres, WorkBudget budget) {
        boolean wanted = match != Quantifier.NONE;
        return NearBoxes.around(point.getEnvelopeInternal(), metres).stream()
                .anyMatch(box -> holds(
                        box, reference -> reference.mayBe(wanted, where, point, metres, budget) == wanted, budget));
    }

    /**
     * Returns whether the stage selects a candidate, given whether some reference had the {@link #decisive} result.
     * Such a reference selects the candidate for ANY, and excludes it for NONE and ALL.
     */
    private boolean outcome(boolean decidedByOne) {
        return decidedByOne == (match == Quantifier.ANY);
    }

    private boolean isDecidedFromAfar(int nearReferences) {
        return nearReferences < references.size() && locality.elsewhere() == decisive;
    }

    /** Returns the references with which a candidate in this box must be compared, without duplicates. */
    private List<PreparedReference> near(Envelope candidate) {
        if (!locality.bounded() || references.size() <= 1) {
            return references;
        }
        @SuppressWarnings("unchecked")
        List<PreparedReference> near = referencesByBox.query(candidate);
        return hasSeveralBoxes ? near.stream().distinct().toList() : near;
    }
}
