package io.hereabouts.model.event;

import io.hereabouts.model.geofence.Location;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The last fix of a moving thing, with the rule that decides whether a further fix is late.
 *
 * <p>One fix with a wrong date must not make all later fixes look outdated. A jump of more than a day is therefore
 * plausible only if the time of arrival or the next fix confirms it. A date more than a day after the arrival is never
 * plausible. Times are milliseconds since 1970. Immutable.
 *
 * @param plausible the last time that was plausible
 */
public record LastFix(double lon, double lat, long time, long plausible) {

    private static final long MAX_LEAP = Duration.ofDays(1).toMillis();
    private static final long MAX_CROSSING = Duration.ofMinutes(5).toMillis();
    private static final long NEVER = Long.MIN_VALUE / 4;

    /** The state of a thing before its first fix. */
    public static final LastFix NONE = new LastFix(0, 0, NEVER, NEVER);

    /** Whether a fix with the given time is late. */
    public boolean isNewerThan(long other) {
        return other < plausible || (other < time && time - other <= MAX_LEAP);
    }

    /** Returns the location before the fix; null if that location is too old to assume a straight line between them. */
    public @Nullable Location origin(Fix fix) {
        return isFollowedBy(fix, MAX_CROSSING) ? new Location(lon, lat) : null;
    }

    /** Returns the state after a fix that is not late. */
    public LastFix advance(Fix fix) {
        return new LastFix(
                fix.location().lon(),
                fix.location().lat(),
                fix.time(),
                isPlausible(fix) ? fix.time() : plausibleBefore(fix));
    }

    /** Returns the milliseconds that have certainly passed until a fix that is not late. */
    public long millisUntil(Fix fix) {
        if (isPlausible(fix) && plausibleBefore(fix) != NEVER) {
            return fix.time() - plausibleBefore(fix);
        }
        return isFollowedBy(fix, MAX_LEAP) ? fix.time() - time : 0;
    }

    private boolean isPlausible(Fix fix) {
        long early = fix.time() - fix.arrival();
        return early <= MAX_LEAP
                && (isFollowedBy(fix, MAX_LEAP) || fix.time() - plausibleBefore(fix) <= MAX_LEAP || -early <= MAX_LEAP);
    }

    /** The first time of a history becomes plausible when a later fix follows it. */
    private long plausibleBefore(Fix fix) {
        return plausible == NEVER && time <= Math.min(fix.time(), fix.arrival()) ? time : plausible;
    }

    private boolean isFollowedBy(Fix fix, long millis) {
        return fix.time() >= time && fix.time() <= time + millis;
    }
}
