package io.hereabouts.cli.demo.town;

import io.hereabouts.model.geofence.Location;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateFilter;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.operation.buffer.BufferOp;
import org.locationtech.jts.operation.buffer.BufferParameters;
import org.locationtech.jts.operation.polygonize.Polygonizer;

/**
 * Geometry operations in the town's local coordinates, where x is meters east of the center and y is meters north of
 * it.
 */
final class Plane {

    static final GeometryFactory GEOMETRY = new GeometryFactory();
    static final Coordinate CENTRE = new Coordinate(0, 0);

    private static final Location CENTRE_ON_EARTH = new Location(-29.96, 52.47);
    private static final double METRES_PER_DEGREE_EAST = 67_957;
    private static final double METRES_PER_DEGREE_NORTH = 111_276;
    private static final BufferParameters SHARP_CORNERS =
            new BufferParameters(1, BufferParameters.CAP_FLAT, BufferParameters.JOIN_MITRE, 2);

    private Plane() {}

    static Point point(Coordinate at) {
        return GEOMETRY.createPoint(at);
    }

    static LineString line(Coordinate... positions) {
        return GEOMETRY.createLineString(positions);
    }

    /** Returns the parts of a geometry that have the given type, such as the polygons of a MultiPolygon. */
    static <T extends Geometry> List<T> parts(Geometry geometry, Class<T> type) {
        return IntStream.range(0, geometry.getNumGeometries())
                .mapToObj(geometry::getGeometryN)
                .filter(part -> type.isInstance(part) && !part.isEmpty())
                .map(type::cast)
                .toList();
    }

    /** Returns the areas that these lines enclose. The lines may meet only at their ends. */
    static List<Polygon> faces(Collection<? extends Geometry> nodedLines) {
        Polygonizer polygonizer = new Polygonizer();
        polygonizer.add(nodedLines);
        // The result is normalized, because the Polygonizer returns its polygons in a different order each time.
        return parts(polygonizer.getGeometry().norm(), Polygon.class);
    }

    /** Returns a buffer with sharp corners and flat ends. A negative distance shrinks an area. */
    static Geometry buffer(Geometry geometry, double metres) {
        return BufferOp.bufferOp(geometry, metres, SHARP_CORNERS);
    }

    /** Converts local coordinates to longitude and latitude, rounded to about a centimeter. */
    static Location toDegrees(Coordinate at) {
        return new Location(
                rounded(CENTRE_ON_EARTH.lon() + at.x / METRES_PER_DEGREE_EAST),
                rounded(CENTRE_ON_EARTH.lat() + at.y / METRES_PER_DEGREE_NORTH));
    }

    static Geometry toDegrees(Geometry metres) {
        Geometry degrees = metres.copy();
        degrees.apply((CoordinateFilter) at -> {
            Location location = toDegrees(at);
            at.setX(location.lon());
            at.setY(location.lat());
        });
        degrees.geometryChanged();
        return degrees;
    }

    private static double rounded(double degrees) {
        return Math.rint(degrees * 1e7) / 1e7;
    }
}
