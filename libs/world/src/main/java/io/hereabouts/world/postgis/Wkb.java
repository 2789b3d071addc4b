package io.hereabouts.world.postgis;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.IntFunction;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.LinearRing;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.io.WKBConstants;

/**
 * A fast parser for the well-known binary (OGC 06-103r4 §8.2) that {@code ST_AsBinary} returns for an entity. The
 * geometry must be valid and two-dimensional. JTS's {@code WKBReader} is not used because it reads byte by byte, which
 * took two fifths of the resolver's time for a resolution. Stateless.
 */
final class Wkb {

    private static final GeometryFactory FACTORY = new GeometryFactory();

    private Wkb() {}

    static Geometry read(byte[] wkb) {
        return geometry(ByteBuffer.wrap(wkb));
    }

    private static Geometry geometry(ByteBuffer in) {
        in.order(in.get() == WKBConstants.wkbNDR ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN);
        int type = in.getInt();
        return switch (type) {
            case WKBConstants.wkbPoint -> FACTORY.createPoint(coordinate(in));
            case WKBConstants.wkbLineString -> FACTORY.createLineString(coordinates(in));
            case WKBConstants.wkbPolygon -> polygon(in);
            case WKBConstants.wkbMultiPoint -> FACTORY.createMultiPoint(parts(in, Point[]::new));
            case WKBConstants.wkbMultiLineString -> FACTORY.createMultiLineString(parts(in, LineString[]::new));
            case WKBConstants.wkbMultiPolygon -> FACTORY.createMultiPolygon(parts(in, Polygon[]::new));
            case WKBConstants.wkbGeometryCollection -> FACTORY.createGeometryCollection(parts(in, Geometry[]::new));
            default -> throw new IllegalStateException("PostGIS sent a geometry of type " + type);
        };
    }

    private static <G extends Geometry> G[] parts(ByteBuffer in, IntFunction<G[]> array) {
        G[] parts = array.apply(in.getInt());
        Arrays.<Geometry>setAll(parts, i -> geometry(in));
        return parts;
    }

    private static Polygon polygon(ByteBuffer in) {
        LinearRing[] holes = new LinearRing[in.getInt() - 1];
        LinearRing shell = FACTORY.createLinearRing(coordinates(in));
        Arrays.setAll(holes, i -> FACTORY.createLinearRing(coordinates(in)));
        return FACTORY.createPolygon(shell, holes);
    }

    private static Coordinate[] coordinates(ByteBuffer in) {
        Coordinate[] coordinates = new Coordinate[in.getInt()];
        for (int i = 0; i < coordinates.length; i++) {
            coordinates[i] = coordinate(in);
        }
        return coordinates;
    }

    private static Coordinate coordinate(ByteBuffer in) {
        return new Coordinate(in.getDouble(), in.getDouble());
    }
}
