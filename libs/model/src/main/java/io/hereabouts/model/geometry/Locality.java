package io.hereabouts.model.geometry;

import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Relation;
import java.util.List;
import org.locationtech.jts.geom.Envelope;

/**
 * The distance from a reference beyond which the result of a condition is known without a test. An index therefore
 * needs to find only the candidates near the reference. Immutable.
 *
 * <p>For example, {@code dwithin} 50 m is false for every candidate more than 50 m from the reference's bounding box.
 * {@code disjoint} is true for every candidate outside that box, so it selects all candidates except the near ones for
 * which it is false.
 *
 * @param bounded false if there is no such distance. The other two components then have no meaning.
 * @param metres the geodesic distance from the reference's bounding box; 0 if only candidates whose bounding box meets
 *     that box need a test
 * @param elsewhere the result of the condition for every candidate that is farther away
 */
public record Locality(boolean bounded, double metres, boolean elsewhere) {

    private static final double UNBOUNDED = Double.POSITIVE_INFINITY;
    /**
     * The smallest distance used for {@code dwithin}, in meters. Points on a pole are 0 m apart whatever their
     * longitudes, but a box that is widened by 0 m would not cover all longitudes.
     */
    private static final double MIN_DISTANCE = 0.001;

    public static Locality of(Condition condition) {
        Ranges ranges = condition.accept(RANGES);
        if (ranges.canBeTrue() < UNBOUNDED) {
            return new Locality(true, ranges.canBeTrue(), false);
        }
        return new Locality(ranges.canBeFalse() < UNBOUNDED, ranges.canBeFalse(), true);
    }

    /**
     * Returns whether the condition can hold only for candidates that lie entirely in the box {@link #near} the
     * reference. That is true of {@code within} and {@code coveredBy}.
     */
    public static boolean isInsideOnly(Condition condition) {
        return condition instanceof Condition.Related related
                && (related.relation() == Relation.WITHIN || related.relation() == Relation.COVERED_BY);
    }

    /**
     * Returns boxes around a reference's bounding box. The condition has the result {@link #elsewhere()} for every
     * candidate that meets none of them. Meaningful only if this locality is {@link #bounded()}.
     */
    public List<Envelope> near(Envelope reference) {
        return NearBoxes.around(reference, metres);
    }

    /**
     * The distances in meters beyond which the result of a condition is known. The condition is false beyond
     * {@code canBeTrue}, and true beyond {@code canBeFalse}. A component is infinite if there is no such distance.
     */
    private record Ranges(double canBeTrue, double canBeFalse) {}

    private static final Condition.Visitor<Ranges> RANGES = new Condition.Visitor<>() {
        @Override
        public Ranges related(Condition.Related related) {
            if (related.relation() == Relation.DISJOINT) {
                return new Ranges(UNBOUNDED, 0);
            }
            if (related.relation() == Relation.DWITHIN) {
                return new Ranges(Math.max(related.distance(), MIN_DISTANCE), UNBOUNDED);
            }
            if (related.pattern() != null) {
                return ofPattern(related.pattern());
            }
            return new Ranges(0, UNBOUNDED);
        }

        @Override
        public Ranges and(Condition.And and) {
            double canBeTrue = UNBOUNDED;
            double canBeFalse = 0;
            for (Condition part : and.all()) {
                Ranges ranges = part.accept(this);
                canBeTrue = Math.min(canBeTrue, ranges.canBeTrue());
                canBeFalse = Math.max(canBeFalse, ranges.canBeFalse());
            }
            return new Ranges(canBeTrue, canBeFalse);
        }

        @Override
        public Ranges or(Condition.Or or) {
            double canBeTrue = 0;
            double canBeFalse = UNBOUNDED;
            for (Condition part : or.any()) {
                Ranges ranges = part.accept(this);
                canBeTrue = Math.max(canBeTrue, ranges.canBeTrue());
                canBeFalse = Math.min(canBeFalse, ranges.canBeFalse());
            }
            return new Ranges(canBeTrue, canBeFalse);
        }

        @Override
        public Ranges not(Condition.Not not) {
            Ranges inner = not.negated().accept(this);
            return new Ranges(/* canBeTrue= */ inner.canBeFalse(), /* canBeFalse= */ inner.canBeTrue());
        }
    };

    /**
     * Returns the ranges of a DE-9IM pattern. The matrix of disjoint geometries is {@code FF?FF???2}. A pattern that
     * contradicts this matrix is false for all distant candidates. Any other pattern is true for them if it has
     * {@code *} in all the cells marked {@code ?}.
     */
    private static Ranges ofPattern(String pattern) {
        boolean wantsCommonPoints = false;
        for (int cell : new int[] {0, 1, 3, 4}) {
            char wanted = pattern.charAt(cell);
            wantsCommonPoints |= wanted != 'F' && wanted != '*';
        }
        char outside = pattern.charAt(8);
        if (wantsCommonPoints || (outside != '*' && outside != 'T' && outside != '2')) {
            return new Ranges(0, UNBOUNDED);
        }
        for (int cell : new int[] {2, 5, 6, 7}) {
            if (pattern.charAt(cell) != '*') {
                return new Ranges(UNBOUNDED, UNBOUNDED);
            }
        }
        return new Ranges(UNBOUNDED, 0);
    }
}
