package io.hereabouts.model.geometry;

import io.hereabouts.model.cost.WorkBudget;
import org.locationtech.jts.geom.Dimension;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.IntersectionMatrix;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.Location;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.operation.relateng.RelatePredicate;

/**
 * Decides whether the DE-9IM matrix of two geometries matches a pattern. JTS' RelateNG does that, except for one cell:
 * of several lines it looks only at the ends of some, and can miss that an end of the whole lies outside of the other
 * geometry.
 *
 * @see <a href="https://github.com/locationtech/jts/issues/1175">JTS 1175, there up to 1.20.0</a>
 */
final class PatternMatch {

    private static final int BOUNDARY_EXTERIOR = 5;
    private static final int EXTERIOR_BOUNDARY = 7;
    private static final String ON_BOUNDARY = "***0*****";

    private PatternMatch() {}

    /** True if the matrix of {@code a} and {@code b}, in this order, matches. */
    static boolean of(BoundedRelate a, Geometry b, String pattern, WorkBudget budget) {
        boolean endsOfA = pattern.charAt(BOUNDARY_EXTERIOR) != '*' && lines(a.geometry()) > 1;
        boolean endsOfB = pattern.charAt(EXTERIOR_BOUNDARY) != '*' && lines(b) > 1;
        return (endsOfA || endsOfB) ? matrix(a, b, budget).matches(pattern) : a.matches(b, pattern, budget);
    }

    /** The whole matrix; parameters as for {@link #of}. */
    static IntersectionMatrix matrix(BoundedRelate a, Geometry b, WorkBudget budget) {
        IntersectionMatrix matrix = a.matrix(b, budget);
        if (lines(a.geometry()) > 1
                && matrix.get(Location.BOUNDARY, Location.EXTERIOR) == Dimension.FALSE
                && hasEndOutside(a.geometry(), a, new BoundedRelate(b), budget)) {
            matrix.set(Location.BOUNDARY, Location.EXTERIOR, Dimension.P);
        }
        if (lines(b) > 1
                && matrix.get(Location.EXTERIOR, Location.BOUNDARY) == Dimension.FALSE
                && hasEndOutside(b, new BoundedRelate(b), a, budget)) {
            matrix.set(Location.EXTERIOR, Location.BOUNDARY, Dimension.P);
        }
        return matrix;
    }

    /** True if the pattern asks whether the boundary of one geometry has a point outside of the other. */
    static boolean asksForBoundaryOutside(String pattern) {
        return pattern.charAt(BOUNDARY_EXTERIOR) != '*' || pattern.charAt(EXTERIOR_BOUNDARY) != '*';
    }

    private static int lines(Geometry geometry) {
        if (geometry instanceof LineString) {
            return 1;
        }
        int lines = 0;
        for (int i = 0; geometry instanceof GeometryCollection && i < geometry.getNumGeometries(); i++) {
            lines += lines(geometry.getGeometryN(i));
        }
        return lines;
    }

    /** True if an end of a line in {@code part} is on the boundary of {@code whole} and outside of {@code other}. */
    private static boolean hasEndOutside(Geometry part, BoundedRelate whole, BoundedRelate other, WorkBudget budget) {
        if (part instanceof LineString line) {
            return isEndOutside(line.getStartPoint(), whole, other, budget)
                    || isEndOutside(line.getEndPoint(), whole, other, budget);
        }
        for (int i = 0; part instanceof GeometryCollection && i < part.getNumGeometries(); i++) {
            if (hasEndOutside(part.getGeometryN(i), whole, other, budget)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isEndOutside(Point end, BoundedRelate whole, BoundedRelate other, WorkBudget budget) {
        return other.holds(end, RelatePredicate.disjoint(), budget) && whole.matches(end, ON_BOUNDARY, budget);
    }
}
