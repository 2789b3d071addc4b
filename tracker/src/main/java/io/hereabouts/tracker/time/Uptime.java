package io.hereabouts.tracker.time;

import io.hereabouts.schemas.avro.UptimePeriod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The periods in which devices could publish, because at least one edge was running and could write to Kafka. The gap
 * between two periods is an outage, during which the tracker's timers pause. Times are epoch milliseconds by Kafka's
 * clock. Immutable.
 *
 * @param periods the most recent periods, in ascending order and without overlaps
 * @param until the time up to which timers may fire
 */
public record Uptime(List<UptimePeriod> periods, long until) {

    /** The uptime without any period, in which no timer is due. */
    public static final Uptime NONE = new Uptime(List.of(), 0);

    /** The value that represents the due time when no timer is running. */
    public static final long NEVER = Long.MAX_VALUE;

    /**
     * The longest pause in milliseconds between two heartbeats that does not count as an outage. An edge sends a
     * heartbeat every 10 s, so a longer pause means that the edge or Kafka was not working.
     */
    public static final long MAX_HEARTBEAT_GAP = Duration.ofSeconds(15).toMillis();

    /** The time that devices get to reconnect after an outage. It is the longest backoff of common MQTT clients. */
    private static final long RECONNECT_MILLIS = Duration.ofMinutes(2).toMillis();

    private static final int MAX_PERIODS = 100;

    /** Returns this uptime with one more period, which is merged with the periods that it touches. */
    public Uptime plus(long since, long end) {
        List<UptimePeriod> merged = new ArrayList<>();
        for (UptimePeriod period : periods) {
            if (period.getUntil() < since || period.getSince() > end) {
                merged.add(period);
            } else {
                since = Math.min(since, period.getSince());
                end = Math.max(end, period.getUntil());
            }
        }
        merged.add(new UptimePeriod(since, end));
        merged.sort(Comparator.comparingLong(UptimePeriod::getSince));
        return new Uptime(
                List.copyOf(merged.subList(Math.max(0, merged.size() - MAX_PERIODS), merged.size())),
                Math.max(until, end));
    }

    /**
     * Returns the time at which a timer elapses that was started at {@code start} and runs for {@code millis}. Each
     * outage postpones the timer by its length. After an outage, the timer runs for at least two more minutes, or for
     * {@code millis} if that is less. The time before the first period counts as uptime that an outage has ended.
     */
    public long due(long start, long millis) {
        int next = periods.size();
        while (next > 0 && periods.get(next - 1).getSince() > start) {
            next--;
        }
        long due = start + millis;
        for (; next < periods.size(); next++) {
            long outageEnd = periods.get(next).getSince();
            if (next > 0) {
                long outageStart = periods.get(next - 1).getUntil();
                if (due <= outageStart) {
                    break;
                }
                due += outageEnd - Math.max(start, outageStart);
            }
            due = Math.max(due, outageEnd + Math.min(millis, RECONNECT_MILLIS));
        }
        return due;
    }

    /**
     * Returns the uptime that a publication proves, which Kafka has stored at the given time. A publication that
     * arrives before the next heartbeat is overdue shows that the last period has lasted until then.
     */
    public Uptime provenAt(long appendedAt) {
        return appendedAt - until > MAX_HEARTBEAT_GAP ? this : new Uptime(periods, appendedAt);
    }

    /** Returns this uptime without the time from {@code now} on, after the clock has been set back. */
    public Uptime setBackTo(long now) {
        Uptime past = NONE;
        for (UptimePeriod period : periods) {
            if (period.getSince() < now) {
                past = past.plus(period.getSince(), Math.min(period.getUntil(), now));
            }
        }
        return past;
    }

    /** Returns the same periods, in which no timer fires after the given time. */
    public Uptime before(long time) {
        return new Uptime(periods, Math.min(until, time));
    }
}
