package io.hereabouts.model.geometry;

import io.hereabouts.model.cost.WorkBudget;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicData;
import net.sf.geographiclib.GeodesicMask;

/**
 * Tests whether a point is within a distance of a segment that is straight in lon/lat, on the WGS 84 ellipsoid. The
 * test is exact except for rounding. The nearest point of the segment, its <em>foot</em>, is where the geodesic from
 * the point meets the segment at a right angle. The search uses the geodesic's own azimuth (Karney 2013), and no
 * projection.
 *
 * <p>The search assumes that the distance has only one minimum along the segment. That is true while the distance is
 * below the segment's radius of curvature, which is at least R / (2 tan φ). {@link GeodesicProximity} passes segments
 * so short that a second minimum changes the result by far less than the promised accuracy.
 */
final class GeodesicPoint {

    /** The charge to a {@link WorkBudget} for computing one geodesic. */
    static final int GEODESIC_STEPS = 200;

    private static final double EQUATORIAL_RADIUS = 6_378_137.0;
    private static final double FLATTENING = 1 / 298.257_223_563;
    private static final double ECCENTRICITY_SQUARED = FLATTENING * (2 - FLATTENING);
    /** The possible improvement, in meters, below which the search stops. It is far below the promised accuracy. */
    private static final double FOOT_TOLERANCE = 1e-5;

    private static final int MASK = GeodesicMask.DISTANCE | GeodesicMask.AZIMUTH;
    private static final int MAX_STEPS = 60;

    private final double lon;
    private final double lat;
    private final WorkBudget budget;
    /** The distance in meters to the point of the segment that {@link #measureAt} examined last. */
    private double distance;
    /** The derivative of {@link #distance} along the segment, in meters per whole length of the segment. */
    private double slope;

    GeodesicPoint(double lon, double lat, WorkBudget budget) {
        this.lon = lon;
        this.lat = lat;
        this.budget = budget;
    }

    /**
     * Returns whether this point is at most {@code metres} from the segment between two positions. The search stops as
     * soon as it finds a point that is near enough, or the slope shows that no such point exists.
     */
    boolean isWithin(double lon1, double lat1, double lon2, double lat2, double metres) {
        measureAt(0, lon1, lat1, lon2, lat2);
        if (distance <= metres) {
            return true;
        }
        double lowSlope = slope;
        if (lowSlope >= 0 || distance + lowSlope > metres) {
            return false;
        }
        measureAt(1, lon1, lat1, lon2, lat2);
        if (distance <= metres) {
            return true;
        }
        double highSlope = slope;
        if (highSlope <= 0 || distance - highSlope > metres) {
            return false;
        }
        double low = 0;
        double high = 1;
        for (int step = 0; step < MAX_STEPS; step++) {
            double t = low + (high - low) * foot(lowSlope, highSlope, step);
            measureAt(t, lon1, lat1, lon2, lat2);
            if (distance <= metres) {
                return true;
            }
            double remaining = slope > 0 ? slope * (t - low) : -slope * (high - t);
            if (distance - remaining > metres || remaining < FOOT_TOLERANCE) {
                return false;
            }
            if (slope > 0) {
                high = t;
                highSlope = slope;
            } else {
                low = t;
                lowSlope = slope;
            }
        }
        return false;
    }

    /**
     * Returns where to look next, as a fraction of the current bracket. Uses regula falsi, but bisects in every third
     * step so that both ends of the bracket move.
     */
    private static double foot(double lowSlope, double highSlope, int step) {
        return step % 3 == 2 ? 0.5 : lowSlope / (lowSlope - highSlope);
    }

    private void measureAt(double t, double lon1, double lat1, double lon2, double lat2) {
        budget.spend(GEODESIC_STEPS);
        double phi = lat1 + (lat2 - lat1) * t;
        GeodesicData found = Geodesic.WGS84.Inverse(lat, lon, phi, lon1 + (lon2 - lon1) * t, MASK);
        distance = found.s12;
        double sin = Math.sin(Math.toRadians(phi));
        double w = Math.sqrt(1 - ECCENTRICITY_SQUARED * sin * sin);
        double east = Math.toRadians(lon2 - lon1) * EQUATORIAL_RADIUS / w * Math.cos(Math.toRadians(phi));
        double north = Math.toRadians(lat2 - lat1) * EQUATORIAL_RADIUS * (1 - ECCENTRICITY_SQUARED) / (w * w * w);
        double azimuth = Math.toRadians(found.azi2);
        slope = east * Math.sin(azimuth) + north * Math.cos(azimuth);
    }
}
