package io.hereabouts.model.geometry;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import java.util.List;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicMask;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.index.strtree.STRtree;

/**
 * Tests whether geometries are within a distance of a given geometry. Distances are geodesic on WGS 84, and segments
 * are straight in lon/lat (RFC 7946 §3.1.1). The result is correct if the true distance differs from the given distance
 * D by more than 1 mm + 10⁻⁶ D. All implementations of the world model use this test; their indexes only find
 * candidates.
 *
 * <p>The test compares only points, lines and rings, and does not detect crossings. The caller must therefore check
 * first that the geometries do not intersect. Not thread-safe.
 *
 * <p>Two segments are halved until their parts are certainly too far apart, or are <em>flat</em>: so close to a
 * geodesic that testing their ends is enough. Only parts whose distance is close to D are halved often. For example, a
 * segment of 500 km around a pole has 10⁴ flat parts, but is never split into all of them.
 *
 * <p>The ends of flat segments are enough for this reason. If two geodesics do not meet, their nearest points include
 * an end of one of them, and a flat segment stays within a quarter of the tolerance of a geodesic. Away from the poles,
 * a flat segment may deviate by 5 cm. If two segments curve toward each other with a heading difference θ at distance
 * D, then θ² is below 2κD, where κ = tan φ / R is the curvature that both share except for a part of θ. The segments
 * are then nearer than the best end by less than 5 cm · θ, which is below 1 mm + 10⁻⁶ D.
 */
public final class GeodesicProximity {

    private static final int FEW = 16;
    private static final int STEPS_PER_EDGE = 30;
    static final double MAX_METRES_PER_DEGREE = 111_700;
    private static final double NEAR_POLE = 85;
    private static final double MAX_RISE = 0.05;
    /**
     * The maximum length of a flat segment, in meters. A segment on the equator is a geodesic at any length, but along
     * a very long segment the distance to a point can rise before it falls.
     */
    private static final double MAX_FLAT_LENGTH = 1_000_000;

    private final Envelope box;
    private final List<Segment> edges;
    private @Nullable STRtree index;

    public GeodesicProximity(Geometry geometry) {
        this.box = geometry.getEnvelopeInternal();
        this.edges = Segment.of(geometry);
    }

    /**
     * Returns whether the other geometry is at most {@code metres} away. The two geometries must not intersect,
     * unless the other geometry is a point on a point, line or ring.
     *
     * @throws TooComplexException if the budget is exceeded
     */
    public boolean isWithin(Geometry other, double metres, WorkBudget budget) {
        if (other instanceof Point point
                && !point.isEmpty()
                && edges.size() <= FEW
                && isCertainlyWithin(point.getX(), point.getY(), edges, metres)) {
            budget.spend(STEPS_PER_EDGE);
            return true;
        }
        List<Envelope> around = NearBoxes.around(box, metres);
        for (Segment edge : Segment.of(other)) {
            budget.spend(STEPS_PER_EDGE);
            Envelope itsBox = edge.box();
            if (around.stream().anyMatch(edge::meets)) {
                for (Envelope near : NearBoxes.around(itsBox, metres)) {
                    if (isWithin(edge, near, metres, budget)) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    private boolean isWithin(Segment other, Envelope near, double metres, WorkBudget budget) {
        if (edges.size() > FEW) {
            List<?> candidates = index().query(near);
            budget.spend(2L * candidates.size());
            return isCertainlyWithin(other.lon1(), other.lat1(), candidates, metres)
                    || isAnyWithin(other, candidates, metres, budget);
        }
        for (Segment mine : edges) {
            if (near.intersects(mine.box())
                    && mayBeWithin(other, mine, metres, budget)
                    && isWithin(other, mine, metres, budget)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns true if a cheap upper bound shows that a point is within the distance of some segments. A local plane
     * suggests the nearest point of the segments. The line to that point is never shorter than the geodesic, so a bad
     * suggestion, as near a pole, only leaves the decision to the exact test. This spares nearly every fix inside an
     * area all geodesics.
     */
    private static boolean isCertainlyWithin(double lon, double lat, List<?> segments, double metres) {
        double scale = Math.cos(Math.toRadians(lat));
        double least = Double.POSITIVE_INFINITY;
        double nearestLon = 0;
        double nearestLat = 0;
        for (Object each : segments) {
            Segment edge = (Segment) each;
            double share = edge.shareNearestTo(lon, lat, scale);
            double footLon = edge.lon1() + share * (edge.lon2() - edge.lon1());
            double footLat = edge.lat1() + share * (edge.lat2() - edge.lat1());
            double east = (footLon - lon) * scale;
            double squared = east * east + (footLat - lat) * (footLat - lat);
            if (squared < least) {
                least = squared;
                nearestLon = footLon;
                nearestLat = footLat;
            }
        }
        return !segments.isEmpty()
                && new Segment(lon, lat, nearestLon, nearestLat, false).length() <= metres - tolerance(metres);
    }

    /** Returns by how many meters a true distance must differ from this one, for the result to be correct. */
    static double tolerance(double metres) {
        return 0.001 + 1e-6 * metres;
    }

    /**
     * Returns whether any candidate segment is within the distance of {@code other}. A large distance, such as the
     * accuracy of a bad GPS fix, yields thousands of candidates. The index returns neighboring segments together, so
     * one segment that is much too far away rules out many that follow it.
     */
    private static boolean isAnyWithin(Segment other, List<?> candidates, double metres, WorkBudget budget) {
        FarDisk far = null;
        for (Object candidate : candidates) {
            Segment mine = (Segment) candidate;
            if (far != null && far.contains(mine)) {
                continue;
            }
            if (candidates.size() > FEW && FEW * (other.length() + mine.length()) < metres) {
                double excess = betweenMiddles(other, mine, budget) - other.length() / 2 - metres;
                far = new FarDisk(mine.middleLon(), mine.middleLat(), excess / MAX_METRES_PER_DEGREE);
            }
            if ((far == null || !far.contains(mine))
                    && mayBeWithin(other, mine, metres, budget)
                    && isWithin(other, mine, metres, budget)) {
                return true;
            }
        }
        return false;
    }

    /**
     * A disk in the lon/lat plane in which, by the triangle inequality, every point is too far from the tested segment.
     */
    private record FarDisk(double lon, double lat, double radiusDegrees) {
        boolean contains(Segment edge) {
            return contains(edge.lon1() - lon, edge.lat1() - lat) && contains(edge.lon2() - lon, edge.lat2() - lat);
        }

        private boolean contains(double east, double north) {
            return Math.sqrt(east * east + north * north) < radiusDegrees;
        }
    }

    private static double betweenMiddles(Segment a, Segment b, WorkBudget budget) {
        budget.spend(GeodesicPoint.GEODESIC_STEPS);
        return Geodesic.WGS84.Inverse(a.middleLat(), a.middleLon(), b.middleLat(), b.middleLon(), GeodesicMask.DISTANCE)
                .s12;
    }

    /**
     * Returns false if cheap bounds show that two segments are too far apart. This spares most pairs a geodesic,
     * because the box of a long diagonal segment contains many segments that are far from it.
     */
    private static boolean mayBeWithin(Segment a, Segment b, double metres, WorkBudget budget) {
        budget.spend(STEPS_PER_EDGE);
        return a.leastDistance(b) <= metres
                && NearBoxes.around(b.box(), metres).stream().anyMatch(a::meets);
    }

    private static boolean isWithin(Segment a, Segment b, double metres, WorkBudget budget) {
        if (isFlat(a, metres) && isFlat(b, metres)) {
            return isAnEndWithin(a, b, metres, budget);
        }
        double middles = betweenMiddles(a, b, budget);
        if (middles <= metres) {
            return true;
        }
        double lengthA = a.length();
        double lengthB = b.length();
        if (middles - (lengthA + lengthB) / 2 > metres) {
            return false;
        }
        return lengthA > lengthB
                ? isWithin(a.firstHalf(), b, metres, budget) || isWithin(a.secondHalf(), b, metres, budget)
                : isWithin(a, b.firstHalf(), metres, budget) || isWithin(a, b.secondHalf(), metres, budget);
    }

    private static boolean isFlat(Segment edge, double metres) {
        double allowed = tolerance(metres) / 4;
        return edge.rise() <= (edge.maxAbsLatitude() > NEAR_POLE ? allowed : Math.max(MAX_RISE, allowed))
                && edge.length() <= MAX_FLAT_LENGTH;
    }

    /**
     * Returns whether an end of either segment is within the distance of the other segment. An end that two consecutive
     * segments share is tested only for the segment that starts there.
     */
    private static boolean isAnEndWithin(Segment a, Segment b, double metres, WorkBudget budget) {
        return isWithin(a.lon1(), a.lat1(), b, metres, budget)
                || isWithin(b.lon1(), b.lat1(), a, metres, budget)
                || (a.last() && isWithin(a.lon2(), a.lat2(), b, metres, budget))
                || (b.last() && isWithin(b.lon2(), b.lat2(), a, metres, budget));
    }

    private static boolean isWithin(double lon, double lat, Segment edge, double metres, WorkBudget budget) {
        return new GeodesicPoint(lon, lat, budget).isWithin(edge.lon1(), edge.lat1(), edge.lon2(), edge.lat2(), metres);
    }

    private STRtree index() {
        if (index == null) {
            STRtree tree = new STRtree();
            edges.forEach(edge -> tree.insert(edge.box(), edge));
            tree.build();
            index = tree;
        }
        return index;
    }
}
