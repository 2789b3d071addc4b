package io.hereabouts.testkit.oracle;

import java.util.ArrayList;
import java.util.List;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicMask;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.util.LinearComponentExtracter;

/**
 * The oracle's own computation of distances in meters on the WGS 84 ellipsoid, between geometries whose segments are
 * straight in longitude and latitude.
 *
 * <p>If two geometries do not intersect, their nearest points are a vertex of one and a point on a segment of the
 * other. Each segment is cut into short pieces, and the nearest point on each piece is found by ternary search.
 */
final class OracleDistances {

    /**
     * The maximum length of a piece of a segment, in degrees. Along such a short piece, the distance to a point has
     * only one minimum, which ternary search requires.
     */
    private static final double PIECE = 0.01;

    private OracleDistances() {}

    static boolean within(Geometry a, Geometry b, double metres) {
        if (a.isEmpty() || b.isEmpty() || surelyFarther(a.getEnvelopeInternal(), b.getEnvelopeInternal(), metres)) {
            return false;
        }
        return a.intersects(b) ? metres >= 0 : hasCornerWithin(a, b, metres) || hasCornerWithin(b, a, metres);
    }

    private static boolean hasCornerWithin(Geometry corners, Geometry edges, double metres) {
        List<Coordinate[]> pieces = pieces(edges);
        for (Coordinate corner : corners.getCoordinates()) {
            for (Coordinate[] piece : pieces) {
                if (!surelyFarther(new Envelope(corner), new Envelope(piece[0], piece[1]), metres)
                        && toPiece(corner, piece[0], piece[1]) <= metres) {
                    return true;
                }
            }
        }
        return false;
    }

    static double distance(Geometry a, Geometry b) {
        if (a.intersects(b)) {
            return 0;
        }
        return Math.min(fromCorners(a, b), fromCorners(b, a));
    }

    private static double fromCorners(Geometry corners, Geometry edges) {
        double nearest = Double.POSITIVE_INFINITY;
        List<Coordinate[]> pieces = pieces(edges);
        for (Coordinate corner : corners.getCoordinates()) {
            for (Coordinate[] piece : pieces) {
                nearest = Math.min(nearest, toPiece(corner, piece[0], piece[1]));
            }
        }
        return nearest;
    }

    private static double toPiece(Coordinate p, Coordinate from, Coordinate to) {
        if (from.equals2D(to)) {
            return metres(p, from);
        }
        double low = 0;
        double high = 1;
        while (high - low > 1e-6) {
            double third = (high - low) / 3;
            if (metres(p, on(from, to, low + third)) <= metres(p, on(from, to, high - third))) {
                high -= third;
            } else {
                low += third;
            }
        }
        return Math.min(metres(p, on(from, to, (low + high) / 2)), Math.min(metres(p, from), metres(p, to)));
    }

    private static List<Coordinate[]> pieces(Geometry geometry) {
        List<Coordinate[]> pieces = new ArrayList<>();
        for (int i = 0; i < geometry.getNumGeometries(); i++) {
            if (geometry.getGeometryN(i) instanceof Point point) {
                pieces.add(new Coordinate[] {point.getCoordinate(), point.getCoordinate()});
            }
        }
        for (Object line : LinearComponentExtracter.getLines(geometry)) {
            Coordinate[] corners = ((LineString) line).getCoordinates();
            for (int i = 1; i < corners.length; i++) {
                int count = (int) Math.ceil(corners[i - 1].distance(corners[i]) / PIECE);
                for (int k = 0; k < count; k++) {
                    pieces.add(new Coordinate[] {
                        on(corners[i - 1], corners[i], (double) k / count),
                        on(corners[i - 1], corners[i], (double) (k + 1) / count)
                    });
                }
            }
        }
        return pieces;
    }

    private static Coordinate on(Coordinate from, Coordinate to, double part) {
        return new Coordinate(from.x + (to.x - from.x) * part, from.y + (to.y - from.y) * part);
    }

    private static double metres(Coordinate a, Coordinate b) {
        return Geodesic.WGS84.Inverse(a.y, a.x, b.y, b.x, GeodesicMask.DISTANCE).s12;
    }

    /**
     * Returns true if two boxes are certainly more than {@code metres} apart. This cheap test avoids most exact
     * computations.
     *
     * <p>A degree of latitude is at least 110,574 m long, which bounds the highest latitude that a path of that length
     * can reach. Up to that latitude, a degree of longitude is longer than 111,000 m times the latitude's cosine.
     */
    private static boolean surelyFarther(Envelope a, Envelope b, double metres) {
        double north = Math.max(a.getMinY() - b.getMaxY(), b.getMinY() - a.getMaxY());
        if (north * 110_574 > metres) {
            return true;
        }
        double highest = metres / 110_574
                + Math.max(
                        Math.max(Math.abs(a.getMinY()), Math.abs(a.getMaxY())),
                        Math.max(Math.abs(b.getMinY()), Math.abs(b.getMaxY())));
        double east = Math.max(a.getMinX() - b.getMaxX(), b.getMinX() - a.getMaxX());
        double around = 360 - Math.max(a.getMaxX() - b.getMinX(), b.getMaxX() - a.getMinX());
        return highest < 89 && Math.min(east, around) * 111_000 * Math.cos(Math.toRadians(highest)) > metres;
    }
}
