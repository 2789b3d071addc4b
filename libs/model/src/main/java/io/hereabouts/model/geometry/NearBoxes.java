package io.hereabouts.model.geometry;

import io.hereabouts.model.entity.Antimeridian;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.index.hprtree.HilbertEncoder;

/**
 * Computes boxes in lon/lat that together contain every point within a distance of a given box. The boxes are used to
 * find candidates in an index, so they may be too large, but are never too small.
 *
 * <p>On the ellipsoid, a path of length d from latitude φ reaches at most φ + d / M. M is the smallest meridional
 * radius of curvature, a(1-e²) at the equator. Along the path, one meter is at most 1 / (a cos φmax) radians of
 * longitude, because the prime vertical radius of curvature is at least a.
 */
public final class NearBoxes {

    private static final double EQUATORIAL_RADIUS = 6_378_137.0;
    private static final double MIN_MERIDIONAL_RADIUS = 6_335_439.0;
    /** The latitude beyond which a path may go around the pole, so that a box must span all longitudes. */
    private static final double NEAR_POLE = 89.9;
    /** A safety margin in degrees. It is far above the rounding error of coordinates, and far below a millimeter. */
    private static final double SLACK = 1e-10;

    private static final int HILBERT_LEVEL = 12;

    private NearBoxes() {}

    /** Widens a box by a geodesic distance. Returns one box, or two boxes if the result crosses the antimeridian. */
    public static List<Envelope> around(Envelope box, double metres) {
        if (metres == 0) {
            // A point on the antimeridian can be written with longitude 180 or -180, so the box must include both.
            return List.of(Antimeridian.isReachedBy(box) ? new Envelope(-180, 180, box.getMinY(), box.getMaxY()) : box);
        }
        double up = Math.toDegrees(metres / MIN_MERIDIONAL_RADIUS) + SLACK;
        double south = Math.max(-90, box.getMinY() - up);
        double north = Math.min(90, box.getMaxY() + up);
        double farthest = Math.max(Math.abs(south), Math.abs(north));
        if (farthest > NEAR_POLE) {
            return List.of(new Envelope(-180, 180, south, north));
        }
        double aside =
                Math.toDegrees(metres / (EQUATORIAL_RADIUS * Math.cos(Math.toRadians(farthest)))) * (1 + 1e-9) + SLACK;
        double west = box.getMinX() - aside;
        double east = box.getMaxX() + aside;
        if (east - west >= 360) {
            return List.of(new Envelope(-180, 180, south, north));
        }
        if (west < -180) {
            return List.of(new Envelope(-180, east, south, north), new Envelope(west + 360, 180, south, north));
        }
        if (east > 180) {
            return List.of(new Envelope(west, 180, south, north), new Envelope(-180, east - 360, south, north));
        }
        return List.of(new Envelope(west, east, south, north));
    }

    /**
     * Merges nearby boxes, so that an index is not queried many times for the same place. The result covers all given
     * boxes, with at most twice the sum of their areas.
     */
    public static List<Envelope> merged(List<Envelope> boxes) {
        if (boxes.size() <= 1) {
            return boxes;
        }
        List<Envelope> merged = new ArrayList<>();
        merge(alongHilbertCurve(boxes), merged);
        return merged;
    }

    private static void merge(List<Envelope> boxes, List<Envelope> merged) {
        Envelope extent = extent(boxes);
        if (extent.getArea()
                <= 2 * boxes.stream().mapToDouble(Envelope::getArea).sum()) {
            merged.add(extent);
        } else {
            merge(boxes.subList(0, boxes.size() / 2), merged);
            merge(boxes.subList(boxes.size() / 2, boxes.size()), merged);
        }
    }

    /** Returns at most {@code count} boxes that cover all given boxes. The merged boxes may be arbitrarily large. */
    public static List<Envelope> atMost(int count, List<Envelope> boxes) {
        if (boxes.size() <= count) {
            return boxes;
        }
        List<Envelope> sorted = alongHilbertCurve(boxes);
        int run = Math.ceilDiv(sorted.size(), count);
        List<Envelope> joined = new ArrayList<>();
        for (int i = 0; i < sorted.size(); i += run) {
            joined.add(extent(sorted.subList(i, Math.min(sorted.size(), i + run))));
        }
        return joined;
    }

    /** Returns the distinct boxes in Hilbert order, in which consecutive boxes are near each other. */
    private static List<Envelope> alongHilbertCurve(List<Envelope> boxes) {
        record Placed(Envelope box, int position) {}
        HilbertEncoder hilbert = new HilbertEncoder(HILBERT_LEVEL, extent(boxes));
        return boxes.stream()
                .distinct()
                .map(box -> new Placed(box, hilbert.encode(box)))
                .sorted(Comparator.comparingInt(Placed::position))
                .map(Placed::box)
                .toList();
    }

    private static Envelope extent(List<Envelope> boxes) {
        Envelope extent = new Envelope();
        boxes.forEach(extent::expandToInclude);
        return extent;
    }
}
