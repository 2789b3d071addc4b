package io.hereabouts.model.geofence;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import java.util.List;
import org.locationtech.jts.geom.Envelope;

/**
 * A fixed part of the Earth's surface, with its border. Immutable and thread-safe, with value equality. A test throws a
 * {@link TooComplexException} before it would exceed its budget.
 */
public sealed interface Area extends Geofence permits Circle, Polygons, StageArea, Intersection {

    /** Whether the location is inside or on the border. */
    boolean covers(Location location, WorkBudget budget);

    /** Whether the location is inside or on the border. Uses a new budget, which only a moving stage can exceed. */
    default boolean covers(Location location) {
        return covers(location, WorkBudget.forOneLocation());
    }

    /**
     * Whether the location is covered, or at most so far from the area. An area that is made of several conditions
     * gives each of them that margin, and so may say true for a location that is farther.
     *
     * @param metres geodesic, finite and not negative
     */
    boolean isNear(Location location, double metres, WorkBudget budget);

    /**
     * Whether the line between two locations meets the area. It is straight in lon/lat, the short way round. An area
     * that is made of several conditions may miss a passage of less than 2 m, or than 1/128 of the line.
     */
    boolean isCrossedBy(Location from, Location to, WorkBudget budget);

    /** One or two boxes in lon/lat, within ±180 and ±90, that together hold every location that it covers. */
    List<Envelope> boxes();

    /** Whether {@link #covers} takes some nanoseconds, nearly wherever the location is. */
    boolean isCheap();
}
