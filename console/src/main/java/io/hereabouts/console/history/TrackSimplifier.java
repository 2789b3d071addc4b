package io.hereabouts.console.history;

import io.hereabouts.history.TrackPoint;
import io.hereabouts.model.geofence.Location;
import java.util.ArrayList;
import java.util.List;

/**
 * Simplifies a track in space and time (Meratnia and de By, EDBT 2004). A fix is omitted if it is near the position
 * that is interpolated <em>for its time</em> from the remaining fixes. Unlike the Douglas-Peucker algorithm of JTS,
 * this keeps the start and the end of a stop on a straight road. Stateless.
 */
final class TrackSimplifier {

    /** The number of fixes that are simplified together. It bounds the worst case, which is otherwise quadratic. */
    private static final int WINDOW = 500;

    /** An upper bound for the length of a degree on the ellipsoid. */
    private static final double METRES_PER_DEGREE = 111_700;

    private TrackSimplifier() {}

    /** Returns the remaining fixes, which include the first and the last. A tolerance of 0 keeps all fixes. */
    static List<TrackPoint> simplify(List<TrackPoint> track, double metres) {
        if (metres == 0 || track.isEmpty()) {
            return track;
        }
        List<TrackPoint> kept = new ArrayList<>(List.of(track.get(0)));
        for (int first = 0; first < track.size() - 1; first += WINDOW) {
            keepAfter(track, first, Math.min(first + WINDOW, track.size() - 1), metres, kept);
        }
        return kept;
    }

    private static void keepAfter(List<TrackPoint> track, int first, int last, double metres, List<TrackPoint> kept) {
        int worst = first;
        double largest = metres;
        for (int i = first + 1; i < last; i++) {
            double error = error(track.get(first), track.get(i), track.get(last));
            if (error > largest) {
                worst = i;
                largest = error;
            }
        }
        if (worst == first) {
            kept.add(track.get(last));
        } else {
            keepAfter(track, first, worst, metres, kept);
            keepAfter(track, worst, last, metres, kept);
        }
    }

    private static double error(TrackPoint start, TrackPoint fix, TrackPoint end) {
        long began = start.time().toEpochMilli();
        double share = (double) (fix.time().toEpochMilli() - began)
                / Math.max(1, end.time().toEpochMilli() - began);
        Location from = start.location();
        Location at = fix.location();
        Location to = end.location();
        double north = at.lat() - from.lat() - share * (to.lat() - from.lat());
        double east = (degreesEast(from, at) - share * degreesEast(from, to)) * Math.cos(Math.toRadians(at.lat()));
        return METRES_PER_DEGREE * Math.sqrt(east * east + north * north);
    }

    /** Returns the difference in longitude, the short way around the Earth. */
    private static double degreesEast(Location from, Location to) {
        double degrees = to.lon() - from.lon();
        return degrees - 360 * Math.rint(degrees / 360);
    }
}
