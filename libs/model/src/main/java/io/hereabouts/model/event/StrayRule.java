package io.hereabouts.model.event;

import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Location;

/**
 * The rule for stray fixes, which edges, trackers and the history share. A fix that {@linkplain #isJump jumps} waits
 * for the next fix, whose {@link Verdict} decides whether the jump counts. If no fix comes within the
 * {@linkplain #waitMillis wait}, the jump counts. Immutable.
 *
 * @param maxSpeed the speed in km/h above which a fix can be a jump; infinite if no fix is one
 */
public record StrayRule(double maxSpeed) {

    /** What another fix says about a jump. */
    public enum Verdict {
        /** The fix is the same measurement as the jump, and so says nothing. */
        REPEATS,
        /** The fix is older than the jump, which keeps waiting. */
        PRECEDES,
        /** The fix is at least as near to the jump as to the fix before it, so the jump counts. */
        CONFIRMS,
        /** The fix is nearer to the fix before the jump, so the jump was a stray fix. */
        REFUTES
    }

    public static final StrayRule DEFAULT = new StrayRule(300);
    public static final StrayRule OFF = new StrayRule(Double.POSITIVE_INFINITY);

    private static final double MIN_METERS = 500;
    private static final long MAX_WAIT_MILLIS = 90_000;

    /** Many devices report whole seconds, so two fixes with the same time can be almost a second apart. */
    private static final long MIN_INTERVAL_MILLIS = 1_000;

    /** No degree of latitude or longitude is longer. */
    private static final double MAX_METERS_PER_DEGREE = 111_700;

    /** Returns the rule of a subscription or a collection. */
    public static StrayRule of(Detection detection) {
        return detection.maxSpeed() == Detection.UNSET ? DEFAULT : new StrayRule(detection.maxSpeed());
    }

    /**
     * Returns whether a fix is over 500 m from the fix before it, and implies more than the maximum speed.
     *
     * @param before may be {@link LastFix#NONE}, from which no fix is a jump
     */
    public boolean isJump(LastFix before, LastFix fix) {
        double reach = Math.max(MIN_METERS, maxSpeed * interval(before, fix) / 3_600);
        // The upper bound spares nearly every fix the geodesic.
        double degrees = Math.abs(fix.lon() - before.lon()) + Math.abs(fix.lat() - before.lat());
        return degrees * MAX_METERS_PER_DEGREE > reach && meters(before, fix) > reach;
    }

    /** Returns whether a fix is a stray fix between two fixes that are both known already. */
    public boolean isStray(LastFix before, LastFix fix, LastFix next) {
        return isJump(before, fix) && judge(before, fix, next) == Verdict.REFUTES;
    }

    /** Returns how long a jump waits for the next fix: 1.5 times its interval, from 1,500 to 90,000 milliseconds. */
    public static long waitMillis(LastFix before, LastFix jump) {
        return Math.min(interval(before, jump) * 3 / 2, MAX_WAIT_MILLIS);
    }

    /** Returns what a fix says about a waiting jump. The fix must not be older than the fix before the jump. */
    public static Verdict judge(LastFix before, LastFix jump, LastFix next) {
        if (repeats(jump, next)) {
            return Verdict.REPEATS;
        }
        if (next.time() < jump.time()) {
            return Verdict.PRECEDES;
        }
        return meters(before, next) < meters(jump, next) ? Verdict.REFUTES : Verdict.CONFIRMS;
    }

    /** Returns whether two fixes are one measurement, which two messages have carried within a second. */
    public static boolean repeats(LastFix first, LastFix second) {
        return first.lon() == second.lon()
                && first.lat() == second.lat()
                && Math.abs(second.time() - first.time()) < MIN_INTERVAL_MILLIS;
    }

    private static long interval(LastFix before, LastFix fix) {
        return Math.max(fix.time() - before.time(), MIN_INTERVAL_MILLIS);
    }

    private static double meters(LastFix from, LastFix to) {
        return new Location(from.lon(), from.lat()).distance(new Location(to.lon(), to.lat()));
    }
}
