package io.hereabouts.bridge.location;

import io.hereabouts.model.event.MessageTime;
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
 * @param accuracy the accuracy in meters; 0 if it is unknown
 * @param time the time of the report as {@link MessageTime} defines it; a report with an earlier time is ignored
 * @param receivedAt when an edge received the report; {@link Long#MAX_VALUE} for a location that never expires
 * @param isGateway whether the client's connection has named several entities, so that the location applies to none of
 *     them; not stored with the session
 * @param entity the id of the entity whose position this is; null if the client has reported the location for itself
 */
public record LastLocation(
        Location location,
        float accuracy,
        long time,
        long receivedAt,
        boolean isGateway,
        @Nullable String entity) {

    /**
     * Returns the client's location after a new report, which is {@code last} if the report is older than that.
     * A previous location from the future is always replaced, because the edge's clock has been set back since.
     *
     * @param last the previous location; null if the client has none yet
     */
    public static LastLocation after(@Nullable LastLocation last, ReportedLocation report, long now) {
        OptionalLong dated = report.time();
        long time = dated.isEmpty()
                ? now
                : MessageTime.of(dated.getAsLong(), now, /* isLive= */ true, last == null ? 0 : last.time);
        return last != null && last.isNewerThan(time, dated.isPresent()) && !MessageTime.isAhead(last.time, now)
                ? last
                : new LastLocation(
                        report.location(), report.accuracy(), time, now, /* isGateway= */ false, /* entity= */ null);
    }

    private boolean isNewerThan(long other, boolean isDated) {
        if (time != receivedAt) {
            return other < time;
        }
        // The last report had no time of its own, so its time of arrival stands in. If the new report has no time
        // either, it is never late, because edges with different clocks may have received the two. Otherwise the times
        // are compared in whole seconds, because OwnTracks truncates its times, which could make a new report seem
        // older than the last.
        return isDated && other < time - time % 1_000;
    }

    /** Creates a fixed location that the security file assigns to a user. Such a location never expires. */
    public static LastLocation pinned(Location location) {
        return new LastLocation(location, 0, 0, Long.MAX_VALUE, /* isGateway= */ false, /* entity= */ null);
    }

    /** Creates the location of an entity without a fix. It never expires, and every report replaces it. */
    static LastLocation inWorldModel(Location location) {
        return new LastLocation(
                location, 0, ReportedLocation.NOT_MEASURED, Long.MAX_VALUE, /* isGateway= */ false, /* entity= */ null);
    }

    /** Returns false if the location comes from the world model. */
    public boolean isMeasured() {
        return time != ReportedLocation.NOT_MEASURED;
    }

    public LastLocation withGateway(boolean isGateway) {
        return isGateway == this.isGateway
                ? this
                : new LastLocation(location, accuracy, time, receivedAt, isGateway, entity);
    }

    public LastLocation ofEntity(String id) {
        return new LastLocation(location, accuracy, time, receivedAt, isGateway, id);
    }

    /** Returns false if this is the position of an entity, and a message with this key is not about that entity. */
    public boolean appliesTo(String key) {
        return entity == null || entity.equals(key);
    }

    /**
     * Returns the location with the time of its report or, if the report had none, the time of its arrival. A pinned
     * location has no time.
     */
    public ReportedLocation reported() {
        boolean isPinned = receivedAt == Long.MAX_VALUE && isMeasured();
        return new ReportedLocation(location, accuracy, isPinned ? OptionalLong.empty() : OptionalLong.of(time));
    }

    /** Returns whether the location was received within {@code maxAge}. Always true if {@code maxAge} is empty. */
    public boolean isFresh(Optional<Duration> maxAge, long now) {
        return maxAge.isEmpty() || receivedAt >= now - maxAge.get().toMillis();
    }

    /**
     * Converts the location that was stored with a session.
     *
     * @throws IllegalArgumentException if the longitude or latitude is out of range
     */
    public static LastLocation of(StoredLocation stored) {
        return new LastLocation(
                new Location(stored.getLon(), stored.getLat()),
                stored.getAccuracy(),
                stored.getTime(),
                stored.getReceivedAt(),
                /* isGateway= */ false,
                stored.getEntity());
    }

    public StoredLocation toRecord() {
        return new StoredLocation(
                location.lon(), location.lat(), accuracy, time, receivedAt, /* unconfirmedTime= */ 0L, entity);
    }
}
