package io.hereabouts.model.geofence;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import java.util.List;
import org.locationtech.jts.geom.Envelope;

/**
 * A fixed part of the Earth's surface, including its border. Implementations are immutable and thread-safe, and have
 * value equality. A method that takes a {@link WorkBudget} throws a {@link TooComplexException} before it would exceed
 * that budget.
 */
public sealed interface Area extends Geofence permits Circle, Polygons, StageArea, Intersection {

    /** Returns whether the location is inside the area or on its border. */
    boolean covers(Location location, WorkBudget budget);

    /**
     * Returns whether the location is inside the area or on its border. Uses a new work budget, which only the area of
     * a moving stage can exceed.
     */
    default boolean covers(Location location) {
        return covers(location, WorkBudget.forOneLocation());
    }

    /**
     * Returns whether the location is inside the area or at most the given distance from it. An area that combines
     * several conditions applies the distance to each condition separately, so it may return true for a location that
     * is farther away.
     *
     * @param metres the geodesic distance; finite and not negative
     */
    boolean isNear(Location location, double metres, WorkBudget budget);

    /**
     * Returns whether the line between two locations meets the area. The line is straight in lon/lat, and goes the
     * short way around the Earth. An area that combines several conditions samples the line, so it may miss a passage
     * that is shorter than 2 m or than 1/128 of the line.
     */
    boolean isCrossedBy(Location from, Location to, WorkBudget budget);

    /** Returns one or two bounding boxes in lon/lat, within ±180 and ±90, that together contain the whole area. */
    List<Envelope> boxes();

    /**
     * Returns whether {@link #covers} takes only nanoseconds for nearly every location, as it does for a small circle.
     */
    boolean isCheap();
}
