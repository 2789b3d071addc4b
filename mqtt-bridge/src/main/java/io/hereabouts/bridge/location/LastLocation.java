package io.hereabouts.bridge.location;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.StoredLocation;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The last location that a client has reported. Times are milliseconds since 1970. Immutable.
 *
 * @param accuracy the accuracy in metres; 0 if it is unknown
 * @param time the last trusted date; a report with an earlier date does not move the client
 * @param unconfirmedTime the date of this location if it is too far ahead to be trusted yet; otherwise 0
 */
public record LastLocation(Location location, float accuracy, long time, long receivedAt, long unconfirmedTime) {

    /** The largest jump forward in time that is trusted at once. A larger jump may come from a wrong clock. */
    public static final long MAX_LEAP_MILLIS = Duration.ofDays(1).toMillis();

    /**
     * Returns the client's location after a report. A report that is dated more than a day after the last one moves the
     * client, but advances the time only when the next report confirms the date. Otherwise a single wrong date would
     * make all later reports look outdated.
     *
     * @param last null if the client has no location yet
     */
    public static LastLocation after(@Nullable LastLocation last, ReportedLocation report, long now) {
        Location location = report.location();
        float accuracy = report.accuracy();
        OptionalLong dated = report.time();
        long time = dated.orElse(now);
        // Two undated reports are not compared, because edges with different clocks may have received them.
        if (last == null || (dated.isEmpty() && last.time == last.receivedAt)) {
            return time - now > MAX_LEAP_MILLIS
                    ? new LastLocation(location, accuracy, now, now, time)
                    : new LastLocation(location, accuracy, time, now, 0);
        }
        // OwnTracks dates in whole seconds, so its report can seem older than a report received just before it.
        if (time < (last.time == last.receivedAt ? last.time - last.time % 1_000 : last.time)) {
            return last;
        }
        boolean agrees = last.unconfirmedTime != 0
                && time >= last.unconfirmedTime
                && time - last.unconfirmedTime <= MAX_LEAP_MILLIS;
        return agrees || time - last.time <= MAX_LEAP_MILLIS
                ? new LastLocation(location, accuracy, time, now, 0)
                : new LastLocation(location, accuracy, last.time, now, time);
    }

    /** Creates a location that the security file has pinned. It never becomes too old. */
    public static LastLocation pinned(Location location) {
        return new LastLocation(location, 0, 0, Long.MAX_VALUE, 0);
    }

    /** Returns the location with its date, or else with the time of its receipt. A pinned location has no time. */
    public ReportedLocation reported() {
        return new ReportedLocation(
                location,
                accuracy,
                receivedAt == Long.MAX_VALUE
                        ? OptionalLong.empty()
                        : OptionalLong.of(unconfirmedTime == 0 ? time : unconfirmedTime));
    }

    /** Whether the location was received within {@code edge.location-max-age}. */
    public boolean isFresh(Optional<Duration> maxAge, long now) {
        return maxAge.isEmpty() || receivedAt >= now - maxAge.get().toMillis();
    }

    /** @throws IllegalArgumentException if the degrees are out of range */
    public static LastLocation of(StoredLocation stored) {
        return new LastLocation(
                new Location(stored.getLon(), stored.getLat()),
                stored.getAccuracy(),
                stored.getTime(),
                stored.getReceivedAt(),
                stored.getUnconfirmedTime());
    }

    public StoredLocation toRecord() {
        return new StoredLocation(location.lon(), location.lat(), accuracy, time, receivedAt, unconfirmedTime);
    }
}
