package io.hereabouts.history;

import com.google.common.collect.Comparators;
import io.hereabouts.history.Change.Event;
import io.hereabouts.model.geofence.Location;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Writes the table {@code events}, and deletes expired events, visits and moving geofences. Stateless. */
final class EventTables {

    /** The number of expired rows that one transaction deletes. The recorder may have to wait for that transaction. */
    private static final int ROWS_PER_DELETE = 5_000;

    private EventTables() {}

    /** Stores events, which must be in order for each entity. */
    static void insert(Sql sql, List<Event> all) throws SQLException {
        // Only an event at a moving geofence has a distance, and the first event of a visit always has one.
        Map<String, Instant> moving = new TreeMap<>();
        for (Event event : all) {
            String geofence = event.details().geofence();
            if (geofence != null && event.details().distance() != null) {
                moving.merge(geofence, event.arrived(), Comparators::max);
            }
        }
        markMoving(sql, moving);
        List<Event> events = Erasures.withoutErasedEncounters(sql, all);
        insertRows(sql, events.stream().filter(event -> event.json() != null).toList());
        VisitTable.apply(sql, events);
        SizeLimit.countWithEvents(sql, events, Event::arrived, SizeLimit::bytesOf);
    }

    /** Stores events without changing any visit. */
    static void insertRows(Sql sql, Collection<Event> events) throws SQLException {
        String insert = """
                INSERT INTO events (entity, time, hash, publication_id, event, rule, geofence, since, lon, lat,
                    distance, reason, replayed, late, arrived, excerpt, payload, replay)
                VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
                ON CONFLICT (entity, time, hash) DO UPDATE SET arrived = excluded.arrived""";
        sql.batch(insert, events, EventTables::eventRow);
    }

    /** Stores that entities are moving geofences, each with the time from which its row may expire. */
    static void markMoving(Sql sql, Map<String, Instant> lastUsed) throws SQLException {
        // Updating an existing row keeps a concurrent deletion from removing it before the events are committed.
        sql.batch(
                "INSERT INTO moving_geofences VALUES (?, ?) ON CONFLICT (moving_entity)"
                        + " DO UPDATE SET last_used = excluded.last_used"
                        + " WHERE moving_geofences.last_used < excluded.last_used",
                lastUsed.entrySet(),
                each -> List.of(each.getKey(), each.getValue()));
    }

    private static List<?> eventRow(Event change) {
        RecordedEvent event = change.details();
        Location at = change.location();
        return Arrays.<@Nullable Object>asList(
                event.entity(),
                event.time(),
                change.hash(),
                event.id(),
                event.event(),
                event.rule(),
                event.geofence(),
                event.since(),
                at == null ? null : at.lon(),
                at == null ? null : at.lat(),
                event.distance(),
                event.reason(),
                event.replayed(),
                event.late(),
                change.arrived(),
                event.payload(),
                change.json(),
                change.replay());
    }

    /**
     * Deletes some of the events and visits that have expired, except the live visits that have not ended.
     * Returns false if there was nothing to delete.
     */
    static boolean deleteExpired(Sql sql, Instant now) throws SQLException {
        Instant before = Recording.all(sql).stream()
                .filter(Recording::isEvents)
                .findAny()
                .map(events -> events.keptSince(now))
                .orElse(Instant.EPOCH);
        return deleteSome(sql, Instant.EPOCH, before) || deleteUnusedMovingGeofences(sql, before, now);
    }

    /** A moving geofence stays while any row refers to it, because it hides these rows from readers with a scope. */
    private static boolean deleteUnusedMovingGeofences(Sql sql, Instant before, Instant now) throws SQLException {
        sql.dialect().allowLongStatements(sql);
        sql.update("UPDATE moving_geofences SET last_used = ? WHERE last_used IS NULL", now);
        return delete(
                sql,
                "moving_geofences",
                "last_used < ? AND NOT EXISTS (SELECT 1 FROM events WHERE geofence = moving_entity)"
                        + " AND NOT EXISTS (SELECT 1 FROM visits WHERE geofence = moving_entity)",
                before);
    }

    /** Deletes like {@link #deleteExpired}, among the rows that arrived between two full hours. */
    static boolean deleteSome(Sql sql, Instant from, Instant before) throws SQLException {
        String arrived = "arrived >= ? AND arrived < ?";
        return delete(sql, "replaced_events", arrived, from, before)
                || delete(sql, "replayed_visits", arrived, from, before)
                || delete(sql, "events", arrived, from, before)
                || delete(sql, "visits", arrived + " AND (exited IS NOT NULL OR replayed)", from, before)
                || sql.update("DELETE FROM event_sizes WHERE " + arrived, from, before) > 0;
    }

    /** Deletes some rows that satisfy a condition. Returns false if there was none. */
    static boolean delete(Sql sql, String table, String condition, Object... parameters) throws SQLException {
        return sql.update(sql.dialect().deleteAtMost(ROWS_PER_DELETE, table, condition), parameters) > 0;
    }
}
