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
 * A segment of a geometry, or a part of such a segment, that is straight in lon/lat. A point is represented as a
 * segment of length 0.
 *
 * @param last true if this segment ends a line that is not closed, so that no other segment starts at its end
 */
record Segment(double lon1, double lat1, double lon2, double lat2, boolean last) {

    private static final double MAX_MERIDIONAL_RADIUS = 6_399_594.0;
    private static final double MIN_MERIDIONAL_RADIUS = 6_335_439.0;

    /** The margin in meters that {@link #leastDistance} leaves for rounding errors. */
    private static final double ROUNDING = 1e-3;

    /** Returns all segments of a geometry's lines and rings, and a segment of length 0 for each of its points. */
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

    /**
     * Returns a lower bound on the distance to another segment, in meters. It measures on a sphere with the ellipsoid's
     * smallest radius of curvature, because no path on the ellipsoid is shorter.
     */
    double leastDistance(Segment other) {
        double north = Math.sin(Math.toRadians(other.middleLat() - middleLat()) / 2);
        double east = Math.sin(Math.toRadians(other.middleLon() - middleLon()) / 2);
        double cosines = Math.cos(Math.toRadians(middleLat())) * Math.cos(Math.toRadians(other.middleLat()));
        double angle = 2 * Math.asin(Math.min(1, Math.sqrt(north * north + cosines * east * east)));
        return MIN_MERIDIONAL_RADIUS * angle - (length() + other.length()) / 2 - ROUNDING;
    }

    /**
     * Returns where the segment is nearest to a point in a plane, from 0 at its start to 1 at its end.
     *
     * @param scale the length of a degree of longitude in that plane, in degrees of latitude
     */
    double shareNearestTo(double lon, double lat, double scale) {
        double east = (lon2 - lon1) * scale;
        double north = lat2 - lat1;
        double squared = east * east + north * north;
        return squared == 0 ? 0 : Math.clamp(((lon - lon1) * scale * east + (lat - lat1) * north) / squared, 0.0, 1.0);
    }

    double middleLon() {
        return (lon1 + lon2) / 2;
    }

    double middleLat() {
        return (lat1 + lat2) / 2;
    }

    /** Returns an upper bound on the length in meters. Half of the result also bounds each half of the segment. */
    double length() {
        double least = lat1 * lat2 <= 0 ? 0 : Math.min(Math.abs(lat1), Math.abs(lat2));
        double east = Math.toRadians(lon2 - lon1) * Math.cos(Math.toRadians(least));
        return MAX_MERIDIONAL_RADIUS * Math.hypot(east, Math.toRadians(lat2 - lat1));
    }

    /**
     * Returns an upper bound, in meters, on how far the segment deviates from the geodesic between its ends. The
     * segment turns by at most 2 Δλ sin φ, and deviates by at most an eighth of that turn times its length.
     */
    double rise() {
        double turn = 2 * Math.abs(Math.toRadians(lon2 - lon1)) * Math.sin(Math.toRadians(maxAbsLatitude()));
        return turn == 0 ? 0 : turn * length() / 8;
    }

    /** Returns the largest absolute latitude of the segment, in degrees. */
    double maxAbsLatitude() {
        return Math.max(Math.abs(lat1), Math.abs(lat2));
    }

    Segment firstHalf() {
        return new Segment(lon1, lat1, middleLon(), middleLat(), false);
    }

    Segment secondHalf() {
        return new Segment(middleLon(), middleLat(), lon2, lat2, last);
    }
}
