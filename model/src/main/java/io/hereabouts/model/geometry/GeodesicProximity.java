package io.hereabouts.model.geometry;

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

    public boolean isWithin(Geometry other, double metres) {
        List<Envelope> around = NearBoxes.around(box, metres);
        for (Segment edge : Segment.of(other)) {
            Envelope itsBox = edge.box();
            if (around.stream().anyMatch(itsBox::intersects)) {
                for (Envelope near : NearBoxes.around(itsBox, metres)) {
                    if (isWithin(edge, near, metres)) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    private boolean isWithin(Segment other, Envelope near, double metres) {
        if (edges.size() > FEW) {
            for (Object mine : index().query(near)) {
                if (isWithin(other, (Segment) mine, metres)) {
                    return true;
                }
            }
            return false;
        }
        for (Segment mine : edges) {
            if (near.intersects(mine.box()) && isWithin(other, mine, metres)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isWithin(Segment a, Segment b, double metres) {
        if (isFlat(a, metres) && isFlat(b, metres)) {
            return isAnEndWithin(a, b, metres);
        }
        double middles = Geodesic.WGS84.Inverse(
                        a.middleLat(), a.middleLon(), b.middleLat(), b.middleLon(), GeodesicMask.DISTANCE)
                .s12;
        if (middles <= metres) {
            return true;
        }
        double lengthA = a.length();
        double lengthB = b.length();
        if (middles - (lengthA + lengthB) / 2 > metres) {
            return false;
        }
        return lengthA > lengthB
                ? isWithin(a.firstHalf(), b, metres) || isWithin(a.secondHalf(), b, metres)
                : isWithin(a, b.firstHalf(), metres) || isWithin(a, b.secondHalf(), metres);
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
    private static boolean isAnEndWithin(Segment a, Segment b, double metres) {
        return isWithin(a.lon1(), a.lat1(), b, metres)
                || isWithin(b.lon1(), b.lat1(), a, metres)
                || (a.last() && isWithin(a.lon2(), a.lat2(), b, metres))
                || (b.last() && isWithin(b.lon2(), b.lat2(), a, metres));
    }

    private static boolean isWithin(double lon, double lat, Segment edge, double metres) {
        return new GeodesicPoint(lon, lat).isWithin(edge.lon1(), edge.lat1(), edge.lon2(), edge.lat2(), metres);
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
