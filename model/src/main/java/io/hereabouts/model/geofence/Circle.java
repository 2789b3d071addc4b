package io.hereabouts.model.geofence;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geometry.GeodesicProximity;
import io.hereabouts.model.geometry.NearBoxes;
import java.util.List;
import org.locationtech.jts.geom.Envelope;

/**
 * All points within a geodesic distance of a center, on the WGS 84 ellipsoid.
 *
 * @param metres finite and not negative; from 20,004 km on it is the whole Earth
 */
public record Circle(Location center, double metres) implements Area {

    /** No geodesic curves more than a circle of this radius, that of a meridian at the equator. */
    private static final double MIN_CURVATURE_RADIUS = 6_335_439.0;

    /** The ring in which the chord does not decide is then a kilometre wide. */
    private static final double MAX_CHEAP_METRES = 1_000_000;

    /** Metres; above the rounding of a distance, so that the border is inside. */
    private static final double ROUNDING = 1e-6;

    private static final int CHORD_STEPS = 10;
    private static final int GEODESIC_STEPS = 200;

    /** @throws IllegalArgumentException if the radius is negative or not finite */
    public Circle {
        checkRadius(metres);
    }

    static void checkRadius(double metres) {
        if (!Double.isFinite(metres) || metres < 0) {
            throw new IllegalArgumentException("radius is " + metres + ", expected metres, finite and not negative");
        }
    }

    /**
     * The chord is no longer than the geodesic, and by Schur's theorem no shorter than s - s³ / 24 R². So the geodesic
     * is computed only in between: for a ring of 1 m at a radius of 100 km.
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
