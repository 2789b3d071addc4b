package io.hereabouts.history;

import io.hereabouts.history.Timeline.Point;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.geofence.Location;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the distance that one entity has traveled, without the jitter of its receiver and without stray fixes. The
 * distance is the sum of geodesics between recorded fixes, and does not depend on the steps. Takes linear time.
 */
final class Odometer {

    /** How many fixes in a row must be outside the jitter, so that the rare large errors of a receiver add nothing. */
    static final int FIXES_TO_LEAVE = 3;

    /** The radius within which the fixes of a parked entity scatter around their mean. */
    private static final double JITTER_METRES = 30;

    /** A fix this far from the mean is no jitter, whatever the next fixes are. */
    private static final double CERTAIN_METRES = 3 * JITTER_METRES;

    /** In km/h. Faster movement counts too, unless it is also a sharp detour. */
    private static final double SUSPICIOUS_SPEED = 200;

    /** The way through a fix is a sharp detour if it is so many times as long as the direct way. */
    private static final double SHARP_DETOUR = 1.5;

    // A lone fix away from a parked entity is a trip if it is this far, and if the entity had this long to return.
    private static final double MIN_TRIP_METRES = 1_000;
    private static final long MIN_TRIP_MILLIS = 600_000;

    /** Two live fixes that are further apart than this have a gap between them, which a replay can fill. */
    private static final long GAP_MILLIS = 3_600_000;

    private static final double METRES_PER_DEGREE = 111_195;

    private Odometer() {}

    /**
     * Adds the distances of a track. A live fix is never joined with a replayed fix, because a replay can use the id of
     * a vehicle that is somewhere else.
     *
     * @param fixes in the order of time. The way from a fix to the next one counts if the first has the value 1.
     */
    static void addDistances(List<Point> fixes, StepTotals totals) {
        List<Point> track = withoutDuplicates(fixes);
        int start = 0;
        for (int end = 1; end <= track.size(); end++) {
            if (end == track.size()
                    || track.get(end).replayed() != track.get(start).replayed()) {
                addLegs(withoutStrays(StrayFixes.without(track.subList(start, end))), totals);
                start = end;
            }
        }
    }

    /** Omits each fix that repeats the fix before it, and the replayed fixes of periods that have a live track. */
    private static List<Point> withoutDuplicates(List<Point> fixes) {
        List<Point> live = fixes.stream().filter(fix -> !fix.replayed()).toList();
        List<Point> kept = new ArrayList<>(fixes.size());
        int next = 0;
        Point last = null;
        for (Point fix : fixes) {
            while (next < live.size() && live.get(next).time() < fix.time()) {
                next++;
            }
            boolean isCovered = fix.replayed()
                    && next < live.size()
                    && (live.get(next).time() == fix.time()
                            || (next > 0 && millis(live.get(next - 1), live.get(next)) <= GAP_MILLIS));
            if (!isCovered && (last == null || last.time() != fix.time() || metres(last, fix) > 0)) {
                kept.add(fix);
                last = fix;
            }
        }
        return kept;
    }

    /** Omits the fixes that add a false distance, although they are too near or too slow for {@link StrayFixes}. */
    private static List<Point> withoutStrays(List<Point> fixes) {
        List<Point> kept = new ArrayList<>(fixes.size());
        for (int i = 0; i < fixes.size(); i++) {
            boolean isEnd = i == 0 || i == fixes.size() - 1;
            if (isEnd || !isStray(kept.getLast(), fixes.get(i), fixes.get(i + 1))) {
                kept.add(fixes.get(i));
            }
        }
        int size = kept.size();
        if (size < 3) {
            return kept;
        }
        return kept.subList(
                isStrayEnd(kept.get(0), kept.get(1), kept.get(2)) ? 1 : 0,
                isStrayEnd(kept.get(size - 1), kept.get(size - 2), kept.get(size - 3)) ? size - 1 : size);
    }

    /** Returns whether a fix is away from two neighbors that are at one place, or is a sharp detour at a high speed. */
    private static boolean isStray(Point before, Point fix, Point after) {
        double there = metres(before, fix);
        double back = metres(fix, after);
        double direct = metres(before, after);
        boolean mayBeTrip = there >= MIN_TRIP_METRES && (mayBeFast(fix) || millis(before, after) >= MIN_TRIP_MILLIS);
        return (!mayBeTrip && direct <= 2 * JITTER_METRES && Math.min(there, back) > 2 * JITTER_METRES)
                || (there + back > SHARP_DETOUR * direct
                        && there + back > suspiciousSpeed(fix) * millis(before, after));
    }

    /** Returns whether the first or the last leg of a track is much faster than the leg beside it. */
    private static boolean isStrayEnd(Point end, Point second, Point third) {
        return speed(end, second) > suspiciousSpeed(end) + 2 * speed(second, third);
    }

    /** Returns whether {@code max-speed} is above its default or off, as for an aircraft. */
    private static boolean mayBeFast(Point fix) {
        return fix.strayRule().maxSpeed() > StrayRule.DEFAULT.maxSpeed();
    }

    /** Returns the meters per millisecond above which the way through a fix is suspicious. */
    private static double suspiciousSpeed(Point fix) {
        return (mayBeFast(fix) ? fix.strayRule().maxSpeed() : SUSPICIOUS_SPEED) / 3_600;
    }

    /**
     * Adds a leg whenever the entity leaves the place where the last leg has ended. The test is against the mean of the
     * fixes at that place, and not against the previous fix, so that movement counts however small its steps are.
     */
    private static void addLegs(List<Point> fixes, StepTotals totals) {
        Place place = new Place(fixes.get(0));
        for (int i = 1; i < fixes.size(); i++) {
            Point fix = fixes.get(i);
            double leg = 0;
            if (place.isLeftAt(fixes, i)) {
                Place next = new Place(fix);
                leg = place.first.fastDistance(next.first);
                place = next;
            } else {
                place.add(fix);
            }
            Point previous = fixes.get(i - 1);
            if (previous.value() > 0) {
                totals.addIncrease(previous.time(), fix.time(), leg);
            }
        }
    }

    /** Consecutive fixes that differ only by jitter, and their mean. */
    private static final class Place {

        private final Location first;
        private double lon;
        private double lat;
        private int count = 1;

        Place(Point first) {
            this.first = new Location(first.lon(), first.lat());
            this.lon = first.lon();
            this.lat = first.lat();
        }

        void add(Point fix) {
            count++;
            lon += degreesEast(lon, fix) / count;
            lat += (fix.lat() - lat) / count;
        }

        boolean isLeftAt(List<Point> fixes, int index) {
            double away = metres(lon, lat, fixes.get(index));
            if (away > CERTAIN_METRES) {
                return true;
            }
            int end = Math.min(fixes.size(), index + FIXES_TO_LEAVE);
            for (int i = index + 1; i < end && away > JITTER_METRES; i++) {
                away = metres(lon, lat, fixes.get(i));
            }
            return away > JITTER_METRES;
        }
    }

    private static double speed(Point a, Point b) {
        return metres(a, b) / Math.max(1, millis(a, b));
    }

    private static long millis(Point a, Point b) {
        return Math.abs(b.time() - a.time());
    }

    private static double metres(Point a, Point b) {
        return metres(a.lon(), a.lat(), b);
    }

    /** Returns the difference of two longitudes, the short way around the Earth. */
    private static double degreesEast(double lon, Point to) {
        double degrees = to.lon() - lon;
        return degrees - 360 * Math.rint(degrees / 360);
    }

    /** Returns a planar estimate of a distance, which suffices for a comparison with a threshold. */
    private static double metres(double lon, double lat, Point to) {
        double east = degreesEast(lon, to) * Math.cos(Math.toRadians((lat + to.lat()) / 2));
        double north = to.lat() - lat;
        return METRES_PER_DEGREE * Math.sqrt(east * east + north * north);
    }
}
