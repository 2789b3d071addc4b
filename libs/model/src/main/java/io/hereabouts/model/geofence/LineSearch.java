package io.hereabouts.model.geofence;

import io.hereabouts.model.cost.WorkBudget;
import java.util.ArrayDeque;
import java.util.Deque;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.LineSegment;

/**
 * Tests whether a line meets an area by sampling the line, for areas whose border is not available as a geometry. The
 * search halves the parts of the line that are near the area, longest part first. Stateless.
 */
final class LineSearch {

    private static final int MAX_PROBES = 256;
    private static final double MIN_METRES = 1;
    /** An upper bound on the length of one degree of latitude or longitude, in meters. */
    private static final double METRES_PER_DEGREE = 111_700;

    private LineSearch() {}

    /** Returns whether the line between two locations meets the area, as {@link Area#isCrossedBy} specifies. */
    static boolean meets(Area area, Location from, Location to, WorkBudget budget) {
        double east = Math.IEEEremainder(to.lon() - from.lon(), 360);
        Deque<LineSegment> parts = new ArrayDeque<>();
        parts.add(new LineSegment(from.lon(), from.lat(), from.lon() + east, to.lat()));
        for (int probes = 0; probes < MAX_PROBES && !parts.isEmpty(); probes++) {
            LineSegment part = parts.remove();
            Coordinate middle = part.midPoint();
            Location location = new Location(Math.IEEEremainder(middle.x, 360), middle.y);
            if (area.covers(location, budget)) {
                return true;
            }
            double half = part.getLength() * METRES_PER_DEGREE / 2;
            if (half > MIN_METRES && area.isNear(location, half, budget)) {
                parts.add(new LineSegment(part.p0, middle));
                parts.add(new LineSegment(middle, part.p1));
            }
        }
        return area.covers(from, budget) || area.covers(to, budget);
    }
}
