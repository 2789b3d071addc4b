package io.hereabouts.model.geofence;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geometry.GeodesicProximity;
import io.hereabouts.model.geometry.NearBoxes;
import java.util.List;
import org.locationtech.jts.geom.Envelope;

/**
 * The area within a geodesic distance of a center, on the WGS 84 ellipsoid.
 *
 * @param metres the radius; finite and not negative. A radius of 20,004 km or more covers the whole Earth.
 */
public record Circle(Location center, double metres) implements Area {

    /** The smallest radius of curvature of the ellipsoid, in meters. A meridian has this radius at the equator. */
    private static final double MIN_CURVATURE_RADIUS = 6_335_439.0;

    /**
     * The largest radius for which {@link #isCheap} is true. At this radius, the ring of locations for which
     * {@link #covers} must compute a geodesic is 1 km wide.
     */
    private static final double MAX_CHEAP_METRES = 1_000_000;

    /** A tolerance in meters that exceeds the rounding error of a distance, so that the border counts as inside. */
    private static final double ROUNDING = 1e-6;

    private static final int CHORD_STEPS = 10;
    private static final int GEODESIC_STEPS = 200;

    /**
     * Creates a circle.
     *
     * @throws IllegalArgumentException if the radius is negative or not finite
     */
    public Circle {
        checkRadius(metres);
    }

    static void checkRadius(double metres) {
        if (!Double.isFinite(metres) || metres < 0) {
            throw new IllegalArgumentException("radius is " + metres + ", expected meters, finite and not negative");
        }
    }

    /**
     * Returns whether the location is inside the circle or on its border.
     *
     * <p>The chord, which is the straight line through the Earth, decides nearly all cases. A geodesic of length s has
     * a chord of at most s, and by Schur's theorem of at least s - s³ / (24 R²). The expensive geodesic is computed
     * only between these bounds, which is a ring of 1 m for a radius of 100 km.
     */
    @Override
    public boolean covers(Location location) {
        double chordSquared = center.chordSquared(location);
        double outer = metres + ROUNDING;
        if (chordSquared > outer * outer) {
            return false;
        }
        double arc = Math.min(metres, MIN_CURVATURE_RADIUS);
        double inner = arc - arc * arc * arc / (24 * MIN_CURVATURE_RADIUS * MIN_CURVATURE_RADIUS);
        return chordSquared <= inner * inner || center.distance(location) <= outer;
    }

    @Override
    public boolean covers(Location location, WorkBudget budget) {
        budget.spend(isCheap() ? CHORD_STEPS : GEODESIC_STEPS);
        return covers(location);
    }

    @Override
    public boolean isNear(Location location, double margin, WorkBudget budget) {
        return new Circle(center, metres + margin).covers(location, budget);
    }

    @Override
    public boolean isCrossedBy(Location from, Location to, WorkBudget budget) {
        GeodesicProximity proximity = new GeodesicProximity(center.point());
        return from.lineTo(to).stream().anyMatch(line -> proximity.isWithin(line, metres + ROUNDING, budget));
    }

    @Override
    public List<Envelope> boxes() {
        return NearBoxes.around(
                new Envelope(center.lon(), center.lon(), center.lat(), center.lat()), metres + ROUNDING);
    }

    @Override
    public boolean isCheap() {
        return metres <= MAX_CHEAP_METRES;
    }
}
