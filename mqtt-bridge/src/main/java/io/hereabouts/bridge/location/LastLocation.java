package io.hereabouts.bridge.location;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.StoredLocation;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The location that a client has reported last, and the rules on its time. Times are milliseconds since 1970.
 * Immutable.
 *
 * @param accuracy in metres; 0 if unknown
 * @param time a location that is dated earlier does not move the client
 * @param unconfirmedTime of the last location if it was dated too far ahead to be believed at once; else 0
 */
public record LastLocation(Location location, float accuracy, long time, long receivedAt, long unconfirmedTime) {

    /** A date that is further ahead may be that of a wrong clock. */
    public static final long MAX_LEAP_MILLIS = Duration.ofDays(1).toMillis();

    /**
     * What holds after a report. One that is dated more than a day after the last is used, but advances the time only
     * when the next one agrees: otherwise one wrong clock would make all later ones too old.
     *
     * @param last null if the client has none
     */
    public static LastLocation after(@Nullable LastLocation last, ReportedLocation report, long now) {
        Location location = report.location();
        float accuracy = report.accuracy();
        OptionalLong dated = report.time();
        long time = dated.orElse(now);
        // the clocks of two edges may differ
        if (last == null || (dated.isEmpty() && last.time == last.receivedAt)) {
            return time - now > MAX_LEAP_MILLIS
                    ? new LastLocation(location, accuracy, now, now, time)
                    : new LastLocation(location, accuracy, time, now, 0);
        }
        // OwnTracks dates in whole seconds, so its report may seem older than one that was received just before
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

    /** One that the security file has pinned: it does not age. */
    public static LastLocation pinned(Location location) {
        return new LastLocation(location, 0, 0, Long.MAX_VALUE, 0);
    }

    /** With the time that it was dated or received at; a pinned one holds at any time. */
    public ReportedLocation reported() {
        return new ReportedLocation(
                location,
                accuracy,
                receivedAt == Long.MAX_VALUE
                        ? OptionalLong.empty()
                        : OptionalLong.of(unconfirmedTime == 0 ? time : unconfirmedTime));
    }

    /** Whether it still counts under {@code edge.location-max-age}. */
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
