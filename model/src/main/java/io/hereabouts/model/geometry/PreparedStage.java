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
 * The condition of a stage over all its references. A candidate is decided by the references that it is near to; for
 * the others the condition's value is known ({@link Locality}). O(log references + those that are near). Not
 * thread-safe.
 */
public final class PreparedStage {

    private final Condition where;
    private final Quantifier match;
    private final Locality locality;
    private final List<PreparedReference> references = new ArrayList<>();
    private final List<Envelope> boxes = new ArrayList<>();
    private final HPRtree referencesByBox = new HPRtree();
    /** The condition's value that decides a candidate as soon as one reference gives it. */
    private final boolean decisive;
    /** A reference at the antimeridian has two. */
    private boolean hasSeveralBoxes;

    /** @param references valid and cut at the antimeridian, or EMPTY */
    public PreparedStage(Condition where, Quantifier match, List<Geometry> references) {
        this.where = where;
        this.locality = Locality.of(where);
        // without references ALL is as empty as ANY, not the whole category
        this.match = match == Quantifier.ALL && references.isEmpty() ? Quantifier.ANY : match;
        this.decisive = this.match != Quantifier.ALL;
        references.forEach(this::add);
        referencesByBox.build();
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

    /** Around the references, in lon/lat; none unless the condition is {@linkplain Locality#bounded bounded}. */
    public List<Envelope> boxes() {
        return Collections.unmodifiableList(boxes);
    }

    /** Whether it may hold for a candidate that meets none of the {@link #boxes}. */
    public boolean reachesEverywhere() {
        return !locality.bounded() || holdsIfFar();
    }

    /** Whether it holds for every candidate that meets none of the {@link #boxes}. */
    public boolean holdsIfFar() {
        return locality.bounded() && outcome(isDecidedFromAfar(0));
    }

    /**
     * Whether the stage's condition holds for a candidate, which is compared with as few references as possible.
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

    /** False only if it holds nowhere within so many metres of a point. Each relation gets that margin by itself. */
    public boolean mayHoldNear(Geometry point, double metres, WorkBudget budget) {
        boolean wanted = match != Quantifier.NONE;
        return NearBoxes.around(point.getEnvelopeInternal(), metres).stream()
                .anyMatch(box -> holds(
                        box, reference -> reference.mayBe(wanted, where, point, metres, budget) == wanted, budget));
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
    private List<PreparedReference> near(Envelope candidate) {
        if (!locality.bounded() || references.size() <= 1) {
            return references;
        }
        @SuppressWarnings("unchecked")
        List<PreparedReference> near = referencesByBox.query(candidate);
        return hasSeveralBoxes ? near.stream().distinct().toList() : near;
    }
}
