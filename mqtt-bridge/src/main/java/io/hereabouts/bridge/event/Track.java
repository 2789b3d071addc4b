package io.hereabouts.bridge.event;

import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.model.geofence.Location;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last fix of a moving thing, the fences that it is in, and the rules on its time. One fix with a wrong date must
 * not make all later ones too old. So a leap of more than a day is plausible only if the time of arrival or the next fix
 * agrees, and a date that far beyond the arrival never is. Times are milliseconds since 1970. Owned by one thread.
 */
final class Track {

    private static final long MAX_LEAP = LastLocation.MAX_LEAP_MILLIS;
    private static final long MAX_CROSSING = Duration.ofMinutes(5).toMillis();
    private static final long NEVER = Long.MIN_VALUE / 4;

    /** With its entry in a map, its stored form, and the thing's name but for the characters. */
    private static final int BYTES = 200;

    private static final int VISIT_BYTES = 32;

    final Tracker tracker;
    final String thing;
    double lon;
    double lat;
    long time = NEVER;

    /** The last time that was plausible. */
    long plausible = NEVER;

    /** Immutable. */
    List<Visit> visits = List.of();

    Track(Tracker tracker, String thing) {
        this.tracker = tracker;
        this.thing = thing;
    }

    boolean isNewerThan(Fix fix) {
        return fix.time() < plausible || (fix.time() < time && time - fix.time() <= MAX_LEAP);
    }

    /** Where the thing has come from; null if that was too long before for a straight line. */
    @Nullable
    Location origin(Fix fix) {
        return isFollowedBy(fix, MAX_CROSSING) ? new Location(lon, lat) : null;
    }

    /** Takes a fix that it is not newer than; returns how many milliseconds have passed for certain. */
    long advance(Fix fix) {
        if (plausible == NEVER && time <= Math.min(fix.time(), fix.arrival())) {
            plausible = time;
        }
        boolean agrees = isFollowedBy(fix, MAX_LEAP);
        long elapsed = agrees ? fix.time() - time : 0;
        long early = fix.time() - fix.arrival();
        if (early <= MAX_LEAP && (agrees || fix.time() - plausible <= MAX_LEAP || -early <= MAX_LEAP)) {
            elapsed = plausible == NEVER ? elapsed : fix.time() - plausible;
            plausible = fix.time();
        }
        lon = fix.location().lon();
        lat = fix.location().lat();
        time = fix.time();
        return elapsed;
    }

    private boolean isFollowedBy(Fix fix, long millis) {
        return fix.time() >= time && fix.time() <= time + millis;
    }

    void visit(List<Visit> next) {
        visits = next.size() == 1 && next.get(0).millis() == 0 ? next.get(0).fence().soleVisit : List.copyOf(next);
    }

    Track copy() {
        Track copy = new Track(tracker, thing);
        copy.takeLastFixOf(this);
        copy.visits = visits;
        return copy;
    }

    void takeLastFixOf(Track other) {
        lon = other.lon;
        lat = other.lat;
        time = other.time;
        plausible = other.plausible;
    }

    /** About how much memory it takes. */
    long bytes() {
        return BYTES + 2L * thing.length() + (long) VISIT_BYTES * visits.size();
    }
}
