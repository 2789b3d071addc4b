package io.hereabouts.bridge.location;

import io.hereabouts.model.event.FixOrder;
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
 * @param time the time by which {@link FixOrder} has ordered the report; an earlier report does not move the client
 * @param isGateway whether the client's connection has named several entities, so that the location applies to none of
 *     them; not stored with the session
 */
public record LastLocation(Location location, float accuracy, long time, long receivedAt, boolean isGateway) {

    /**
     * Returns the client's location after a report.
     *
     * @param last null if the client has no location yet
     */
    public static LastLocation after(@Nullable LastLocation last, ReportedLocation report, long now) {
        OptionalLong dated = report.time();
        long time = dated.isEmpty()
                ? now
                : FixOrder.timeOf(dated.getAsLong(), now, /* isLive= */ true, last == null ? 0 : last.time);
        return last != null && last.isNewerThan(time, dated.isPresent())
                ? last
                : new LastLocation(report.location(), report.accuracy(), time, now, /* isGateway= */ false);
    }

    private boolean isNewerThan(long other, boolean isDated) {
        if (time != receivedAt) {
            return other < time;
        }
        // Two undated reports are not compared, because edges with different clocks may have received them.
        // OwnTracks dates in whole seconds, so its report can seem older than a report received just before it.
        return isDated && other < time - time % 1_000;
    }

    /** Creates a location that the security file has pinned. It never becomes too old. */
    public static LastLocation pinned(Location location) {
        return new LastLocation(location, 0, 0, Long.MAX_VALUE, /* isGateway= */ false);
    }

    public LastLocation withGateway(boolean isGateway) {
        return isGateway == this.isGateway ? this : new LastLocation(location, accuracy, time, receivedAt, isGateway);
    }

    /** Returns the location with its date, or else with the time of its receipt. A pinned location has no time. */
    public ReportedLocation reported() {
        return new ReportedLocation(
                location, accuracy, receivedAt == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(time));
    }

    /** Whether the location was received within {@code edge.location-max-age}. */
    public boolean isFresh(Optional<Duration> maxAge, long now) {
        return maxAge.isEmpty() || receivedAt >= now - maxAge.get().toMillis();
    }

    /** @throws IllegalArgumentException if the degrees are out of range */
    public static LastLocation of(StoredLocation stored) {
        // Version 1.0.0 may have stored a time that is years ahead. A pinned location has no time of receipt.
        long time = stored.getReceivedAt() == Long.MAX_VALUE
                ? stored.getTime()
                : FixOrder.timeOf(stored.getTime(), stored.getReceivedAt(), /* isLive= */ false, 0);
        return new LastLocation(
                new Location(stored.getLon(), stored.getLat()),
                stored.getAccuracy(),
                time,
                stored.getReceivedAt(),
                /* isGateway= */ false);
    }

    public StoredLocation toRecord() {
        return new StoredLocation(
                location.lon(), location.lat(), accuracy, time, receivedAt, /* unconfirmedTime= */ 0L);
    }
}
