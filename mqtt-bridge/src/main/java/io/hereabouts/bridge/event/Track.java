package io.hereabouts.bridge.event;

import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.model.geofence.Location;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last fix of a moving thing, and the fences that the thing is in.
 *
 * <p>One fix with a wrong date must not make all later fixes look outdated. A jump of more than a day is therefore
 * plausible only if the time of arrival or the next fix confirms it. A date more than a day after the arrival is never
 * plausible. Times are milliseconds since 1970. Confined to the edge loop.
 */
final class Track {

    private static final long MAX_LEAP = LastLocation.MAX_LEAP_MILLIS;
    private static final long MAX_CROSSING = Duration.ofMinutes(5).toMillis();
    private static final long NEVER = Long.MIN_VALUE / 4;

    /** The fixed memory of a track, including its map entry and its stored form, but not the characters of its name. */
    private static final int BYTES = 200;

    private static final int VISIT_BYTES = 32;

    final Tracker tracker;
    final String thing;
    double lon;
    double lat;
    long time = NEVER;

    /** The last time that was plausible. */
    long plausible = NEVER;

    /** The current visits. The list is immutable, so that tracks can share it. */
    List<Visit> visits = List.of();

    Track(Tracker tracker, String thing) {
        this.tracker = tracker;
        this.thing = thing;
    }

    boolean isNewerThan(Fix fix) {
        return fix.time() < plausible || (fix.time() < time && time - fix.time() <= MAX_LEAP);
    }

    /** Returns the location before the fix; null if that location is too old to assume a straight line between them. */
    @Nullable
    Location origin(Fix fix) {
        return isFollowedBy(fix, MAX_CROSSING) ? new Location(lon, lat) : null;
    }

    /** Moves the track to a fix that is not outdated. Returns the milliseconds that have certainly passed. */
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

    /** The estimated memory of this track, in bytes. */
    long bytes() {
        return BYTES + 2L * thing.length() + (long) VISIT_BYTES * visits.size();
    }
}
