package io.hereabouts.model.event;

import java.time.Duration;

/**
 * The rule that orders the fixes of a moving thing, even if the clock of its device is wrong. Geofence events and
 * client locations both use this rule. Stateless.
 */
public final class FixOrder {

    /** The milliseconds by which the time of a fix may be ahead of its arrival. */
    public static final long MAX_AHEAD = Duration.ofMinutes(5).toMillis();

    /** The longest plausible time between two fixes of a device, in milliseconds. A longer one means a wrong clock. */
    public static final long MAX_JUMP = Duration.ofDays(365).toMillis();

    private FixOrder() {}

    /**
     * Returns the time by which a fix is ordered. The fix is late if the result is less than {@code last}. All times
     * are milliseconds since 1970.
     *
     * <p>The result is normally the fix's own time. The arrival time is used instead if the device's clock is evidently
     * wrong: the fix is dated more than five minutes after its arrival, or a live fix is dated more than a year before
     * the last fix. A replayed fix keeps its time even if it is years back, because a replay that is run again would
     * otherwise repeat its events.
     *
     * @param time the time that the publication reports
     * @param arrival when the publication was received
     * @param isLive false if the publication is marked as replayed
     * @param last the result for the thing's last fix that was not late; 0 or less if there is none
     */
    public static long timeOf(long time, long arrival, boolean isLive, long last) {
        if (!isAhead(time, arrival) && !(isLive && time < last - MAX_JUMP)) {
            return time;
        }
        // Many devices report whole seconds. Rounding down keeps their next fix in the same second from being late.
        long second = arrival - Math.floorMod(arrival, 1_000);
        return arrival < last ? arrival : Math.max(second, last);
    }

    /**
     * Returns whether a reported time is more than five minutes after the arrival, which means that the device's clock
     * is wrong. Both times are milliseconds since 1970.
     */
    public static boolean isAhead(long time, long arrival) {
        return time > arrival + MAX_AHEAD;
    }
}
