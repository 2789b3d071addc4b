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
 * Matches the DE-9IM matrix of two geometries against a pattern, and works around a bug of RelateNG in JTS. In a
 * geometry with several lines, RelateNG examines the ends of only some lines. It can therefore miss that a boundary
 * point lies outside the other geometry.
 *
 * @see <a href="https://github.com/locationtech/jts/issues/1175">JTS issue 1175, present up to 1.20.0</a>
 */
final class PatternMatch {

    private static final int BOUNDARY_EXTERIOR = 5;
    private static final int EXTERIOR_BOUNDARY = 7;
    private static final String ON_BOUNDARY = "***0*****";

    private PatternMatch() {}

    /** Returns whether the DE-9IM matrix of {@code a} (rows) and {@code b} (columns) matches the pattern. */
    static boolean of(BoundedRelate a, Geometry b, String pattern, WorkBudget budget) {
        boolean endsOfA = pattern.charAt(BOUNDARY_EXTERIOR) != '*' && lines(a.geometry()) > 1;
        boolean endsOfB = pattern.charAt(EXTERIOR_BOUNDARY) != '*' && lines(b) > 1;
        return (endsOfA || endsOfB) ? matrix(a, b, budget).matches(pattern) : a.matches(b, pattern, budget);
    }

    /**
     * Returns the DE-9IM matrix of {@code a} (rows) and {@code b} (columns), corrected for line ends that JTS misses.
     */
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

    /**
     * Returns whether the pattern depends on the boundary of one geometry having a point outside the other geometry.
     */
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

    /**
     * Returns whether some line in {@code part} has an end that is on the boundary of {@code whole} and outside
     * {@code other}.
     */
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
