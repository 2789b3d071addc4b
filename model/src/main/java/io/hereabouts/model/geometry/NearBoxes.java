package io.hereabouts.model.geometry;

import io.hereabouts.model.entity.Antimeridian;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.index.hprtree.HilbertEncoder;

/**
 * Boxes in lon/lat that together hold every point within some metres of a box. They may be too large, but never too
 * small, since they only propose.
 *
 * <p>On the ellipsoid a path of length d from latitude φ reaches at most φ + d / M, with M the least meridional radius
 * of curvature, a(1-e²) at the equator. On the way one metre is at most 1 / (a cos φmax) of longitude, for the prime
 * vertical radius of curvature is at least a.
 */
public final class NearBoxes {

    private static final double EQUATORIAL_RADIUS = 6_378_137.0;
    private static final double MIN_MERIDIONAL_RADIUS = 6_335_439.0;
    /** Beyond this latitude a path can go round the pole. */
    private static final double NEAR_POLE = 89.9;
    /** Far above the rounding of coordinates, far below a millimetre. */
    private static final double SLACK = 1e-10;

    private static final int HILBERT_LEVEL = 12;

    private NearBoxes() {}

    /** One box, or two if it reaches over the antimeridian. */
    public static List<Envelope> around(Envelope box, double metres) {
        if (metres == 0) {
            // what is on the antimeridian is at both ends of the map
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
     * Fewer boxes that cover these, with at most twice the sum of their areas: so that an index is not asked for a
     * place many times.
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

    /** At most so many boxes that cover these, however large that makes them. */
    public static List<Envelope> atMost(int count, List<Envelope> boxes) {
        if (boxes.size() <= count) {
            return boxes;
        }
        List<Envelope> sorted = alongHilbertCurve(boxes);
        int run = (sorted.size() + count - 1) / count;
        List<Envelope> joined = new ArrayList<>();
        for (int i = 0; i < sorted.size(); i += run) {
            joined.add(extent(sorted.subList(i, Math.min(sorted.size(), i + run))));
        }
        return joined;
    }

    /** The distinct ones, in an order in which those that follow each other are near each other. */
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
