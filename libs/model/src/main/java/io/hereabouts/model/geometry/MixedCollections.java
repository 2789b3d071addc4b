package io.hereabouts.model.geometry;

import io.hereabouts.model.cost.WorkBudget;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Dimension;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.IntersectionMatrix;
import org.locationtech.jts.geom.Location;
import org.locationtech.jts.operation.relateng.RelatePredicate;

/**
 * Works around a bug of RelateNG in JTS 1.20.0 for <em>mixed</em> collections, which contain both points and polygons.
 * If one point of the collection is outside another polygon, RelateNG concludes that the collection does not cover that
 * polygon. This class removes such points before it calls RelateNG, and then corrects the matrix. Stateless.
 */
final class MixedCollections {

    private MixedCollections() {}

    /**
     * Returns whether one geometry is a mixed collection and the other contains a polygon, so RelateNG may be wrong.
     */
    static boolean needsWorkaround(Geometry a, Geometry b) {
        return (isMixed(a) && b.getDimension() == Dimension.A) || (isMixed(b) && a.getDimension() == Dimension.A);
    }

    private static boolean isMixed(Geometry geometry) {
        return geometry.getClass() == GeometryCollection.class
                && geometry.hasDimension(Dimension.P)
                && geometry.hasDimension(Dimension.A);
    }

    /**
     * Returns the DE-9IM matrix of {@code a} (rows) and {@code b} (columns). Both geometries must contain a polygon.
     */
    static IntersectionMatrix relate(Geometry a, Geometry b, WorkBudget budget) {
        Geometry restOfA = withoutPointsOutside(a, b, budget);
        Geometry restOfB = withoutPointsOutside(b, a, budget);
        IntersectionMatrix matrix = PatternMatch.matrix(new BoundedRelate(restOfA), restOfB, budget);
        if (restOfA.getNumPoints() < a.getNumPoints()) {
            matrix.setAtLeast(Location.INTERIOR, Location.EXTERIOR, Dimension.P);
        }
        if (restOfB.getNumPoints() < b.getNumPoints()) {
            matrix.setAtLeast(Location.EXTERIOR, Location.INTERIOR, Dimension.P);
        }
        return matrix;
    }

    private static Geometry withoutPointsOutside(Geometry geometry, Geometry other, WorkBudget budget) {
        if (!isMixed(geometry)) {
            return geometry;
        }
        BoundedRelate prepared = new BoundedRelate(other);
        return geometry.getFactory()
                .createGeometryCollection(parts(geometry)
                        .filter(part -> part.getDimension() > Dimension.P
                                || prepared.holds(part, RelatePredicate.intersects(), budget))
                        .toArray(Geometry[]::new));
    }

    /** Returns the points, lines and polygons of a geometry, at any depth of nesting. */
    static Stream<Geometry> parts(Geometry geometry) {
        if (!(geometry instanceof GeometryCollection)) {
            return Stream.of(geometry);
        }
        return IntStream.range(0, geometry.getNumGeometries())
                .mapToObj(geometry::getGeometryN)
                .flatMap(MixedCollections::parts);
    }
}
