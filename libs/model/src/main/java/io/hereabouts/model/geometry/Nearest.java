package io.hereabouts.model.geometry;

import static io.hereabouts.model.geometry.GeodesicProximity.tolerance;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Relation;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicMask;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * The result of a search for the nearest of several geometries. The distance is found by bisection with the test of
 * {@code dwithin}, so a reported distance never contradicts the members of a neighborhood. Immutable.
 *
 * @param index the position of the nearest geometry in the searched list
 * @param metres the geodesic distance D, too large by at most 1 mm + 10⁻⁶ D; 0 if the geometries intersect
 */
public record Nearest(int index, double metres) {

    /** An upper bound on the distance between any two points on the WGS 84 ellipsoid, in meters. */
    private static final double ANTIPODES = 20_004_000;

    /**
     * Finds the geometry that is nearest to the candidate. Skips geometries whose bounding boxes are farther away than
     * the nearest geometry found so far.
     *
     * @return empty if the candidate is EMPTY, or if the list has no geometry that is not EMPTY
     * @throws TooComplexException if the budget is exceeded
     */
    public static Optional<Nearest> to(Geometry candidate, List<Geometry> geometries, WorkBudget budget) {
        if (candidate.isEmpty()) {
            return Optional.empty();
        }
        Envelope box = candidate.getEnvelopeInternal();
        // The distance in degrees only orders the search, so that the first geometry is usually the nearest.
        double[] degrees = geometries.stream()
                .mapToDouble(geometry -> box.distance(geometry.getEnvelopeInternal()))
                .toArray();
        List<Integer> order = IntStream.range(0, geometries.size())
                .filter(index -> !geometries.get(index).isEmpty())
                .boxed()
                .sorted(Comparator.comparingDouble(index -> degrees[index]))
                .toList();
        Nearest best = null;
        List<Envelope> reach = List.of();
        for (int index : order) {
            Geometry geometry = geometries.get(index);
            Envelope other = geometry.getEnvelopeInternal();
            if (best != null
                    && (reach.stream().noneMatch(other::intersects) || atLeast(box, other, budget) > best.metres)) {
                continue;
            }
            PreparedReference reference = new PreparedReference(geometry);
            if (reference.satisfies(candidate, Condition.INTERSECTS, budget)) {
                return Optional.of(new Nearest(index, 0));
            }
            if (best == null || isWithin(candidate, reference, best.metres - tolerance(best.metres), budget)) {
                best = new Nearest(index, measure(candidate, reference, budget));
                reach = NearBoxes.around(box, best.metres);
            }
        }
        return Optional.ofNullable(best);
    }

    /**
     * Returns a lower bound on the distance between two boxes, in meters. For distant boxes, this bound excludes more
     * geometries than a box from {@link NearBoxes} does.
     */
    private static double atLeast(Envelope a, Envelope b, WorkBudget budget) {
        budget.spend(GeodesicPoint.GEODESIC_STEPS);
        Coordinate from = a.centre();
        Coordinate to = b.centre();
        return Geodesic.WGS84.Inverse(from.y, from.x, to.y, to.x, GeodesicMask.DISTANCE).s12
                - GeodesicProximity.MAX_METRES_PER_DEGREE * (a.getDiameter() + b.getDiameter()) / 2;
    }

    private static double measure(Geometry candidate, PreparedReference reference, WorkBudget budget) {
        double tooShort = 0;
        double enough = 1;
        while (enough < ANTIPODES && !isWithin(candidate, reference, enough, budget)) {
            tooShort = enough;
            enough = Math.min(ANTIPODES, 4 * enough);
        }
        while (enough - tooShort > tolerance(enough)) {
            double middle = (tooShort + enough) / 2;
            if (isWithin(candidate, reference, middle, budget)) {
                enough = middle;
            } else {
                tooShort = middle;
            }
        }
        return enough;
    }

    private static boolean isWithin(Geometry candidate, PreparedReference reference, double metres, WorkBudget budget) {
        return metres > 0
                && reference.satisfies(candidate, new Condition.Related(Relation.DWITHIN, metres, null), budget);
    }
}
