package io.hereabouts.model.geometry;

import java.util.ArrayList;
import java.util.List;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateSequence;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.Polygon;

/**
 * An edge of a geometry, straight in lon/lat, or a part of one. A point is an edge without length.
 *
 * @param last true if no other edge begins where this one ends
 */
record Segment(double lon1, double lat1, double lon2, double lat2, boolean last) {

    private static final double MAX_MERIDIONAL_RADIUS = 6_399_594.0;
    private static final double MIN_MERIDIONAL_RADIUS = 6_335_439.0;

    /** Metres. */
    private static final double ROUNDING = 1e-3;

    /** All edges of the geometry. */
    static List<Segment> of(Geometry geometry) {
        List<Segment> edges = new ArrayList<>();
        add(geometry, edges);
        return edges;
    }

    private static void add(Geometry geometry, List<Segment> edges) {
        if (geometry instanceof GeometryCollection) {
            for (int i = 0; i < geometry.getNumGeometries(); i++) {
                add(geometry.getGeometryN(i), edges);
            }
        } else if (geometry instanceof Polygon polygon) {
            add(polygon.getExteriorRing().getCoordinateSequence(), true, edges);
            for (int i = 0; i < polygon.getNumInteriorRing(); i++) {
                add(polygon.getInteriorRingN(i).getCoordinateSequence(), true, edges);
            }
        } else if (geometry instanceof LineString line) {
            add(line.getCoordinateSequence(), line.isClosed(), edges);
        } else if (geometry instanceof Point point && !point.isEmpty()) {
            edges.add(new Segment(point.getX(), point.getY(), point.getX(), point.getY(), false));
        }
    }

    private static void add(CoordinateSequence line, boolean closed, List<Segment> edges) {
        int size = line.size();
        for (int i = 1; i < size; i++) {
            boolean last = i == size - 1 && !closed;
            edges.add(new Segment(line.getX(i - 1), line.getY(i - 1), line.getX(i), line.getY(i), last));
        }
    }

    Envelope box() {
        return new Envelope(lon1, lon2, lat1, lat2);
    }

    boolean meets(Envelope box) {
        Coordinate from = new Coordinate(lon1, lat1);
        Coordinate to = new Coordinate(lon2, lat2);
        return box.intersects(from, to) && !BoundaryIndex.isBeside(box, from, to);
    }

    /** A lower bound of the distance in metres: no path is shorter than on a sphere with the least radius. */
    double leastDistance(Segment other) {
        double north = Math.sin(Math.toRadians(other.middleLat() - middleLat()) / 2);
        double east = Math.sin(Math.toRadians(other.middleLon() - middleLon()) / 2);
        double cosines = Math.cos(Math.toRadians(middleLat())) * Math.cos(Math.toRadians(other.middleLat()));
        double angle = 2 * Math.asin(Math.min(1, Math.sqrt(north * north + cosines * east * east)));
        return MIN_MERIDIONAL_RADIUS * angle - (length() + other.length()) / 2 - ROUNDING;
    }

    double middleLon() {
        return (lon1 + lon2) / 2;
    }

    double middleLat() {
        return (lat1 + lat2) / 2;
    }

    /** An upper bound of the length in metres; half of it is one for either half. */
    double length() {
        double least = lat1 * lat2 <= 0 ? 0 : Math.min(Math.abs(lat1), Math.abs(lat2));
        double east = Math.toRadians(lon2 - lon1) * Math.cos(Math.toRadians(least));
        return MAX_MERIDIONAL_RADIUS * Math.hypot(east, Math.toRadians(lat2 - lat1));
    }

    /**
     * How far the edge may be from the geodesic between its ends, in metres: it turns by at most 2 Δλ sin φ, and rises
     * over its chord by at most an eighth of turn times length.
     */
    double rise() {
        double turn = 2 * Math.abs(Math.toRadians(lon2 - lon1)) * Math.sin(Math.toRadians(mostNorthOrSouth()));
        return turn == 0 ? 0 : turn * length() / 8;
    }

    /** The greatest latitude, whether north or south. */
    double mostNorthOrSouth() {
        return Math.max(Math.abs(lat1), Math.abs(lat2));
    }

    Segment firstHalf() {
        return new Segment(lon1, lat1, middleLon(), middleLat(), false);
    }

    Segment secondHalf() {
        return new Segment(middleLon(), middleLat(), lon2, lat2, last);
    }
}
