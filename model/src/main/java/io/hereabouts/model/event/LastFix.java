package io.hereabouts.model.event;

import io.hereabouts.model.geofence.Location;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The last fix of a moving thing, which decides whether a further fix is late. Immutable.
 *
 * @param time the time by which {@link FixOrder} has ordered the fix, in milliseconds since 1970
 */
public record LastFix(double lon, double lat, long time) {

    private static final long MAX_CROSSING = Duration.ofMinutes(5).toMillis();
    private static final long NEVER = Long.MIN_VALUE / 4;

    /** The state of a thing before its first fix. */
    public static final LastFix NONE = new LastFix(0, 0, NEVER);

    /** Whether the given fix is late. A late fix changes nothing. */
    public boolean isNewerThan(Fix fix) {
        return timeOf(fix) < time;
    }

    /** Returns the location before the fix; null if that location is too old to assume a straight line between them. */
    public @Nullable Location origin(Fix fix) {
        long next = timeOf(fix);
        return next >= time && next <= time + MAX_CROSSING ? new Location(lon, lat) : null;
    }

    /** Returns the state after a fix that is not late. */
    public LastFix advance(Fix fix) {
        return new LastFix(fix.location().lon(), fix.location().lat(), timeOf(fix));
    }

    /**
     * Returns the milliseconds that have passed until a fix that is not late. The result is 0 for the first fix, and
     * for a jump of more than a year, which means that the device has set its clock.
     */
    public long millisUntil(Fix fix) {
        long millis = timeOf(fix) - time;
        return millis > FixOrder.MAX_JUMP ? 0 : millis;
    }

    private long timeOf(Fix fix) {
        return FixOrder.timeOf(fix.time(), fix.arrival(), fix.isLive(), time);
    }
}
