package io.hereabouts.model.event;

import java.time.Duration;

/**
 * The rule that orders the fixes of a moving thing, although the clock of its device may be wrong. Events and client
 * locations both follow it. Stateless.
 */
public final class FixOrder {

    private static final long MAX_AHEAD = Duration.ofMinutes(5).toMillis();

    /** A larger jump between two fixes of a device comes from a wrong clock. */
    static final long MAX_JUMP = Duration.ofDays(365).toMillis();

    private FixOrder() {}

    /**
     * Returns the time by which a fix is ordered. The fix is late if the result is less than {@code last}. All times
     * are milliseconds since 1970.
     *
     * <p>The result is the fix's own time, unless that time comes from a wrong clock: it is more than five minutes
     * after the arrival, or a device has dated the fix more than a year before its last one. Then the result is the
     * arrival. A replay may go back by years, because it would otherwise repeat its events when it is run again.
     *
     * @param isLive true if the fix came over MQTT, false if it is from a replay or a source
     * @param last the result for the thing's last fix that was not late; 0 or less if there is none
     */
    public static long timeOf(long time, long arrival, boolean isLive, long last) {
        if (!isAhead(time, arrival) && !(isLive && time < last - MAX_JUMP)) {
            return time;
        }
        // Many devices date in whole seconds. Rounding down keeps their next fix in the same second from being late.
        long second = arrival - Math.floorMod(arrival, 1_000);
        return arrival < last ? arrival : Math.max(second, last);
    }

    /** Whether a time is more than five minutes after an arrival. Both are milliseconds since 1970. */
    public static boolean isAhead(long time, long arrival) {
        return time > arrival + MAX_AHEAD;
    }
}
