package io.hereabouts.model.geometry;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import java.util.List;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicMask;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.index.strtree.STRtree;

/**
 * Decides which geometries come within some metres of a given one. Metres are geodesic on WGS 84, edges are straight in
 * lon/lat (RFC 7946 §3.1.1). The outcome is right if the true distance differs from the metres asked for by more than 1
 * mm + 10⁻⁶ of it. This one test decides wherever the world is kept; indexes only propose.
 *
 * <p>Two edges are halved until their parts are certainly too far apart, or so flat that an end of one of them is as
 * near as any other point, within that tolerance. Only parts that are about as far apart as asked for are halved often:
 * an edge of 500 km round a pole, which has 10⁴ flat parts, is never cut as a whole.
 *
 * <p>Why the ends of flat edges suffice: of two geodesics that do not meet, the nearest points include an end of one of
 * them, and a flat edge is everywhere within a quarter of that tolerance of a geodesic. Away from the poles more is
 * allowed: of two edges that curve towards each other with heading difference θ at distance D, θ² is below 2κD, with κ
 * the curvature tan φ / R that both share but for a part of θ; at 5 cm of rise the pair is nearer than the best end by
 * less than 5 cm · θ, which is below 1 mm + 10⁻⁶ D.
 *
 * <p>The geometries must not have a point in common; the caller has to check that first. Not thread-safe.
 */
public final class GeodesicProximity {

    private static final int FEW = 16;
    private static final int STEPS_PER_EDGE = 30;
    static final double MAX_METRES_PER_DEGREE = 111_700;
    private static final double NEAR_POLE = 85;
    private static final double MAX_RISE = 0.05;
    /** In metres. The equator never rises, but along enough of it the distance of a point rises before it falls. */
    private static final double MAX_FLAT_LENGTH = 1_000_000;

    private final Envelope box;
    private final List<Segment> edges;
    private @Nullable STRtree index;

    public GeodesicProximity(Geometry geometry) {
        this.box = geometry.getEnvelopeInternal();
        this.edges = Segment.of(geometry);
    }

    /**
     * Whether the other geometry is at most so many metres away.
     *
     * @throws TooComplexException if the budget is exceeded
     */
    public boolean isWithin(Geometry other, double metres, WorkBudget budget) {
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
            return isAnyWithin(other, candidates, metres, budget);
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
     * A large distance, such as the accuracy of a bad GPS fix, makes thousands of edges candidates. The index returns
     * neighbors together, so one edge that is much too far away rules out many that follow it.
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

    /** A disk in the lon/lat plane whose points are all too far away, by the triangle inequality. */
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

    /** Rules out most pairs without a geodesic. The box of a long diagonal edge holds much that is far from it. */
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
        double allowed = (0.001 + 1e-6 * metres) / 4;
        return edge.rise() <= (edge.mostNorthOrSouth() > NEAR_POLE ? allowed : Math.max(MAX_RISE, allowed))
                && edge.length() <= MAX_FLAT_LENGTH;
    }

    /**
     * Whether an end of one edge is near enough to the other edge. An end that two edges of a geometry share is looked
     * at once.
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
