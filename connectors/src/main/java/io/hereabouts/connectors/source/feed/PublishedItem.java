package io.hereabouts.connectors.source.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.mqtt.ClearedContent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a source knows about the last publication of an item. The place and the payload are kept so that the item's
 * removal reaches the same subscribers. The Kafka topic {@code feeds} stores this record as JSON. Times are
 * milliseconds since 1970, and are 0 if version 4.1.0 did not store them.
 *
 * @param fingerprint null while a write is under way, so that the item counts as changed after a failure
 * @param time the newest event time of the item's publications, which the latest state has
 * @param newestRead the newest time that the mapping has read for the item
 * @param outdatedSince the poll that has first listed this version, if the latest state has ignored the version
 *     because its time has gone back; otherwise 0
 * @param feedPause the milliseconds of the longest recent pause of the whole feed, for its {@link FeedClock}
 * @param fields the fields that the item has, followed by those that it has lost; null if they are unknown
 * @param payload null if it is unknown, is too large for {@link ClearedContent}, or is not retained
 */
record PublishedItem(
        @Nullable Long fingerprint,
        long publishedAt,
        long time,
        long newestRead,
        long outdatedSince,
        long feedPause,
        @Nullable List<String> fields,
        @Nullable Double lon,
        @Nullable Double lat,
        @Nullable String geofence,
        @Nullable String payload) {

    /** The longest time that Kafka is expected to take to store the publications of a poll. */
    private static final long MAX_WRITE_MILLIS = 60_000;

    /** Returns the newest time that the latest state can have for the item, which it may have dated by its arrival. */
    long latestPossibleTime() {
        if (time == 0 || fingerprint == null) {
            return Long.MAX_VALUE;
        }
        return time == publishedAt ? time + MAX_WRITE_MILLIS : time;
    }

    ClearedContent content() {
        return payload == null ? ClearedContent.UNKNOWN : ClearedContent.of(List.of(), UTF_8.encode(payload));
    }

    @Nullable
    Location location() {
        return lon == null || lat == null ? null : new Location(lon, lat);
    }

    PublishedItem inDoubt() {
        return new PublishedItem(
                null, publishedAt, time, newestRead, outdatedSince, feedPause, fields, lon, lat, geofence, payload);
    }
}
