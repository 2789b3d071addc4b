package io.hereabouts.world;

import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Relation;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.IntersectionMatrix;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.util.AffineTransformation;
import org.locationtech.jts.operation.relateng.RelateNG;

/**
 * The oracle for the relation between two geometries. It derives each relation from the full DE-9IM matrix, and
 * computes distances by search. It counts its answers, and caches results by the identity of the geometries. Not
 * thread-safe.
 */
final class OraclePairs {

    private final IdentityHashMap<Geometry, IdentityHashMap<Geometry, IntersectionMatrix>> matrices =
            new IdentityHashMap<>();
    private boolean exact = true;
    private final Map<Relation, int[]> answers = new EnumMap<>(Relation.class);

    /**
     * Clears the cached matrices and chooses the algorithm for the next geometries.
     *
     * @param exactly true if a vertex is always either exactly on an edge or clearly off it. If a vertex misses an edge
     *     by the last digit, JTS's two algorithms round differently, and the newer one is correct by definition.
     */
    void meet(boolean exactly) {
        matrices.clear();
        exact = exactly;
    }

    /** Returns for each relation how often it was false (index 0) and true (index 1). */
    Map<Relation, int[]> answers() {
        return answers;
    }

    boolean holds(Condition.Related related, Geometry candidate, Geometry reference) {
        boolean holds = decide(related, candidate, reference);
        answers.computeIfAbsent(related.relation(), x -> new int[2])[holds ? 1 : 0]++;
        return holds;
    }

    private boolean decide(Condition.Related related, Geometry a, Geometry b) {
        if (related.relation() == Relation.DWITHIN) {
            return OracleDistance.isWithin(a, b, related.distance());
        }
        IntersectionMatrix m = matrices.computeIfAbsent(a, x -> new IdentityHashMap<>())
                .computeIfAbsent(b, x -> matrix(eastern(a), eastern(b)));
        int dimA = a.getDimension();
        int dimB = b.getDimension();
        return switch (related.relation()) {
            case EQUALS -> m.isEquals(dimA, dimB);
            case DISJOINT -> m.isDisjoint();
            case INTERSECTS -> m.isIntersects();
            case TOUCHES -> m.isTouches(dimA, dimB);
            case CROSSES -> m.isCrosses(dimA, dimB);
            case WITHIN -> m.isWithin();
            case CONTAINS -> m.isContains();
            case OVERLAPS -> m.isOverlaps(dimA, dimB);
            case COVERS -> m.isCovers();
            case COVERED_BY -> m.isCoveredBy();
            case RELATE -> m.matches(related.pattern());
            case DWITHIN -> throw new AssertionError("measured above");
        };
    }

    /**
     * Returns the DE-9IM matrix. Where possible, uses JTS's older algorithm, which shares no code with the algorithm
     * under test.
     */
    IntersectionMatrix matrix(Geometry a, Geometry b) {
        return !exact || isMixed(a) || isMixed(b) ? newer(a, b) : a.relate(b);
    }

    /** Shifts a geometry just east of the antimeridian by 360°, so that it lies next to geometries just west of it. */
    private static Geometry eastern(Geometry geometry) {
        return geometry.getEnvelopeInternal().getMaxX() < -179
                ? AffineTransformation.translationInstance(360, 0).transform(geometry)
                : geometry;
    }

    /**
     * Returns the DE-9IM matrix by RelateNG, corrected for two of its errors. RelateNG can miss an end of a line that
     * is on the boundary of one geometry and outside the other. It is also wrong about the exterior of a collection
     * that has a point outside the other geometry.
     */
    private static IntersectionMatrix newer(Geometry a, Geometry b) {
        Geometry restOfA = withoutPointsOutside(a, b);
        Geometry restOfB = withoutPointsOutside(b, a);
        IntersectionMatrix matrix = RelateNG.relate(restOfA, restOfB);
        matrix.setAtLeast(0, 2, restOfA.getNumPoints() < a.getNumPoints() ? 0 : -1);
        matrix.setAtLeast(2, 0, restOfB.getNumPoints() < b.getNumPoints() ? 0 : -1);
        if (ends(a).stream().anyMatch(p -> !p.intersects(b) && RelateNG.relate(p, a, "F0*******"))) {
            matrix.setAtLeast(1, 2, 0);
        }
        if (ends(b).stream().anyMatch(p -> !p.intersects(a) && RelateNG.relate(p, b, "F0*******"))) {
            matrix.setAtLeast(2, 1, 0);
        }
        return matrix;
    }

    private static Geometry withoutPointsOutside(Geometry geometry, Geometry other) {
        List<Geometry> rest = new ArrayList<>();
        for (int i = 0; i < geometry.getNumGeometries(); i++) {
            Geometry part = geometry.getGeometryN(i);
            if (!isMixed(geometry) || !(part instanceof Point) || other.intersects(part)) {
                rest.add(part);
            }
        }
        return geometry.getFactory().buildGeometry(rest);
    }

    private static List<Point> ends(Geometry geometry) {
        List<Point> ends = new ArrayList<>();
        for (int i = 0; i < geometry.getNumGeometries(); i++) {
            if (geometry.getGeometryN(i) instanceof LineString line) {
                ends.add(line.getStartPoint());
                ends.add(line.getEndPoint());
            }
        }
        return ends;
    }

    private static boolean isMixed(Geometry g) {
        return g.getGeometryType().equals(Geometry.TYPENAME_GEOMETRYCOLLECTION) && g instanceof GeometryCollection;
    }
}
