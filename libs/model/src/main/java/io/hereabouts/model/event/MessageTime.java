package io.hereabouts.model.event;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * The rule for the time of a message, which edges, trackers and recorders share. A message has the time that its device
 * reports. If the device reports no time, or its clock is evidently wrong, the message has the time of its arrival. A
 * replayed message always keeps its time. All times are milliseconds since 1970. Stateless.
 */
public final class MessageTime {

    /**
     * The milliseconds by which two working clocks may differ. A time that is further ahead is not believed, because it
     * would make the device's next messages late. GPS time is 18 s ahead of UTC.
     */
    public static final long MAX_AHEAD = Duration.ofSeconds(30).toMillis();

    /** The longest plausible time between two messages of a device, in milliseconds. */
    public static final long MAX_JUMP = Duration.ofDays(365).toMillis();

    /** A clock that was never set shows 1970, 1980 or 2000. After a GPS week rollover, it is 1,024 weeks behind. */
    private static final long MAX_BEHIND = Duration.ofDays(1_000 * 7).toMillis();

    private static final long MAX_OFFSET = Duration.ofHours(14).toMillis();

    /** How far the delay of a message and the error of its clock may move a local time from its zone's offset. */
    private static final long OFFSET_TOLERANCE = Duration.ofMinutes(2).toMillis();

    private MessageTime() {}

    /**
     * Returns the time of a message. The message is late if the result is less than {@code last}.
     *
     * <p>The result is the arrival if the reported time is not {@linkplain #isPlausible plausible}, or if a live
     * message is dated more than a year before the last one, because its device has then reset its clock.
     *
     * @param reported the time that the message reports
     * @param isLive false if the message is marked as replayed
     * @param last the result for the device's last message that was not late; 0 or less if it is unknown
     */
    public static long of(long reported, long arrival, boolean isLive, long last) {
        if (!isLive || (isPlausible(reported, arrival) && reported >= last - MAX_JUMP)) {
            return reported;
        }
        // Many devices report whole seconds. Rounding down keeps their next message in the same second from being late.
        long second = arrival - Math.floorMod(arrival, 1_000);
        return arrival < last ? arrival : Math.max(second, last);
    }

    /** Returns whether a live message is dated at most 30 s after its arrival, and less than 1,000 weeks before it. */
    public static boolean isPlausible(long reported, long arrival) {
        return !isAhead(reported, arrival) && reported > arrival - MAX_BEHIND;
    }

    /**
     * Returns the milliseconds by which the zone of a current local time is ahead of the zone in which it was read.
     * Returns empty unless the time differs from its arrival by about a multiple of the step, up to 14 hours.
     */
    public static OptionalLong zoneError(long reported, long arrival, Duration step) {
        long ahead = reported - arrival;
        long error = Math.round((double) ahead / step.toMillis()) * step.toMillis();
        return Math.abs(ahead - error) > OFFSET_TOLERANCE || Math.abs(error) > MAX_OFFSET
                ? OptionalLong.empty()
                : OptionalLong.of(error);
    }

    /** Returns whether a time is more than {@link #MAX_AHEAD} after the present. */
    public static boolean isAhead(long time, long now) {
        return time > now + MAX_AHEAD;
    }
}
