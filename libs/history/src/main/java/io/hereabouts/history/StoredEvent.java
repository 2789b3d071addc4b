package io.hereabouts.history;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A replayed event of the tracker. Immutable.
 *
 * @param since the event's own time if it names no earlier one
 * @param json the payload of a {@code cleared} event; null for other events
 * @param isShown whether the event is in the table {@code events}, and not in {@code replaced_events}
 */
record StoredEvent(
        long hash,
        long replay,
        Edge edge,
        Instant since,
        @Nullable String json,
        Instant arrived,
        boolean isShown) {

    private static final String COLUMNS =
            "hash, replay, event, rule, geofence, time, since, arrived, CASE WHEN event = 'cleared' THEN payload END";

    /** What an event reports, such as the beginning or the end of a visit. */
    record Edge(String event, String rule, @Nullable String geofence, Instant time) {}

    Instant time() {
        return edge.time;
    }

    boolean is(String event) {
        return edge.event.equals(event);
    }

    /** Returns the events of an entity that satisfy a condition, without the {@link AddedEvents}. */
    static List<StoredEvent> read(Sql sql, String entity, String condition, Object... values) throws SQLException {
        List<StoredEvent> events = new ArrayList<>();
        for (String table : List.of("events", "replaced_events")) {
            events.addAll(sql.list(
                    new Select(COLUMNS, table)
                            .where("entity = ? AND replayed AND (" + AddedEvents.IS_ADDED + ") IS NOT TRUE", entity)
                            .where(condition, values),
                    row -> new StoredEvent(
                            row.getLong(1),
                            row.getLong(2),
                            new Edge(row.getString(3), row.getString(4), row.getString(5), sql.time(row, 6)),
                            requireNonNullElse(sql.optionalTime(row, 7), sql.time(row, 6)),
                            row.getString(9),
                            sql.time(row, 8),
                            table.equals("events"))));
        }
        return events;
    }

    /** Returns the time of the last row during the alarm of a {@code cleared} event; null if that is unknown. */
    @Nullable
    Instant held() {
        if (json == null) {
            return null;
        }
        try {
            String held = JsonMappers.WITH_PAYLOADS
                    .readTree(json)
                    .path(ReplayPeriod.HELD)
                    .textValue();
            return held == null
                    ? null
                    : Instant.ofEpochMilli(Timestamps.parse(held).orElseThrow());
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("A stored event is no JSON", e);
        }
    }
}
