package io.hereabouts.history;

import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.kafka.TaskHeader;
import io.hereabouts.schemas.mqtt.CorrectionRequest;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The effect of one Kafka record on the tables. The component {@code arrived} is the timestamp of that record. */
sealed interface Change {

    /**
     * A publication to store, or only its fix if that is from another time. The row of such a fix has no payload.
     *
     * @param hash the {@linkplain io.hereabouts.schemas.mqtt.Reading#identity identity} of the reading
     * @param shape the same for two messages of an entity if the newer one hides the older one in the entity's state;
     *     negative if the message has a fix
     * @param json the payload if it is JSON, with null in place of a word such as {@code nan}
     * @param rawPayload the payload as it was published, unless {@code json} is the same
     * @param isRefresh whether the message only says that a feed still lists an unchanged item
     * @param replay the {@linkplain ReplayTable#keyOf key} of the message's replay
     * @param standsFor the times of the rows behind a new replayed result of an aggregate; null for other messages
     */
    @SuppressWarnings("ArrayRecordComponent") // Messages are compared only by their keys.
    record Message(
            MessageSegment.Key segment,
            String entity,
            Instant time,
            long hash,
            int shape,
            long offset,
            Instant arrived,
            @Nullable Location location,
            String topic,
            @Nullable String json,
            byte @Nullable [] rawPayload,
            boolean isRefresh,
            long replay,
            @Nullable ReplayedTimes standsFor)
            implements Change {

        /** The shape of all rows that are only a fix. */
        static final int ONLY_FIX = Integer.MIN_VALUE;

        static final List<String> COLUMNS = List.of(
                "entity",
                "time",
                "hash",
                "kafka_offset",
                "arrived",
                "lon",
                "lat",
                "replayed",
                "topic",
                "payload",
                "raw_payload",
                "shape");

        private static final List<String> REPLAYED_COLUMNS =
                Stream.concat(COLUMNS.stream(), Stream.of("replay")).toList();

        /** Returns the columns of the message's segment. */
        List<String> columns() {
            return segment.replayed() ? REPLAYED_COLUMNS : COLUMNS;
        }

        /** Returns the values of {@link #columns}. */
        List<@Nullable Object> values() {
            Double lon = location == null ? null : location.lon();
            Double lat = location == null ? null : location.lat();
            return segment.replayed()
                    ? Arrays.asList(
                            entity, time, hash, offset, arrived, lon, lat, true, topic, json, rawPayload, shape, replay)
                    : Arrays.asList(
                            entity, time, hash, offset, arrived, lon, lat, false, topic, json, rawPayload, shape);
        }

        boolean isOnlyFix() {
            return json == null && rawPayload == null;
        }

        Message withTime(Instant other) {
            return with(segment, other);
        }

        Message withKind(MessageSegment.Kind kind) {
            return withSegment(new MessageSegment.Key(segment.day(), segment.rules(), kind));
        }

        Message withSegment(MessageSegment.Key other) {
            return with(other, time);
        }

        private Message with(MessageSegment.Key otherSegment, Instant otherTime) {
            return new Message(
                    otherSegment,
                    entity,
                    otherTime,
                    hash,
                    shape,
                    offset,
                    arrived,
                    location,
                    topic,
                    json,
                    rawPayload,
                    isRefresh,
                    replay,
                    standsFor);
        }

        /** Returns the values that are the same in all duplicates of the publication. */
        List<Object> key() {
            return List.of(entity, time, hash);
        }
    }

    /**
     * An event of the tracker to store, which may also begin or end a visit.
     *
     * @param hash distinguishes the events of an entity that have the same time
     * @param until the time of the message after the gap in which a late event has happened; null for other events
     * @param json the event as subscribers have received it; null if the event only begins or ends a visit
     * @param replay the {@linkplain ReplayTable#keyOf key} of the replay that has caused the event
     */
    record Event(
            RecordedEvent details,
            long hash,
            Instant arrived,
            @Nullable Instant until,
            @Nullable Location location,
            @Nullable String json,
            long replay)
            implements Change {}

    /** The tracker has evaluated a replay of an entity for a period. */
    record Period(String entity, ReplayPeriod details, Instant arrived) implements Change {}

    /**
     * A request to undo a replay or to erase a range of times, in one partition.
     *
     * @param inEvents true for the tracker's copy in {@code events}
     */
    record Correction(
            CorrectionRequest request, TaskHeader partition, boolean inEvents, Instant requested, Instant arrived)
            implements Change {}

    /** The tracker has forgotten entities, or {@linkplain Removals#keyOfItem one item} of an entity. */
    record Removal(EntityPattern entities, Instant arrived) implements Change {}

    /**
     * A request to delete the history of one entity, or of all entities whose id begins with {@code id}.
     *
     * @param range the event times to erase
     * @param requested the time of the request; messages that have arrived later are kept
     * @param task the task that has passed the request on to {@code events}; null for the request itself
     */
    record Erasure(
            String id,
            boolean isPrefix,
            TimeRange range,
            Instant requested,
            Instant arrived,
            @Nullable TaskHeader task) implements Change {

        /** Returns the upper bound of the erased ids, in the order of their bytes. */
        String lastId() {
            return Select.lastIdOf(new EntityPattern(id, isPrefix));
        }
    }
}
