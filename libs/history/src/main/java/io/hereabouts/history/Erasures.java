package io.hereabouts.history;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.hereabouts.history.Change.Erasure;
import io.hereabouts.history.Change.Event;
import io.hereabouts.history.Change.Message;
import io.hereabouts.schemas.kafka.TaskHeader;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Carries out requests to erase history. The requests are also stored, because Kafka still has the erased messages, and
 * a new rule would record them again. Stateless.
 */
final class Erasures {

    /** The number of messages after which a transaction stops deleting, because the recorder may be waiting for it. */
    static final int ROWS_PER_STEP = 10_000;

    private static final int REQUESTS_PER_STEP = 100;

    private static final String COLUMNS = "entity, is_prefix, requested, first_time, end_time";

    /** Tests whether a request has erased a row that was known since one time, and that has another event time. */
    private interface Erased {
        boolean test(String entity, Instant knownSince, Instant time);
    }

    private Erasures() {}

    /** Stores requests, deletes their events and visits, and begins to {@linkplain #deleteSome delete} messages. */
    static void apply(Sql sql, List<Erasure> requests) throws SQLException {
        sql.dialect().allowLongStatements(sql);
        List<Erasure> pending = new ArrayList<>();
        for (Erasure request : requests) {
            boolean isWhole = request.range().equals(TimeRange.ALL);
            int stored = sql.update(
                    "INSERT INTO erasures VALUES (?, ?, ?, true, ?, ?) ON CONFLICT DO NOTHING",
                    request.requested(),
                    request.id(),
                    request.isPrefix(),
                    isWhole ? null : request.range().from(),
                    isWhole ? null : request.range().to());
            // The request in publications is never skipped, because earlier messages may have been written after its
            // copy.
            if (stored > 0 || request.task() == null) {
                pending.add(request);
            }
            if (isWhole) {
                sql.update(
                        "DELETE FROM result_spans WHERE entity BETWEEN ? AND ? AND arrived <= ?",
                        request.id(),
                        request.lastId(),
                        request.requested());
            }
            if (request.task() != null) {
                List<String> moving = erasedIds(sql, "moving_geofences", "moving_entity", request, request.task());
                // The ids must stay for withoutErasedEncounters, although no row will refer to them any more.
                EventTables.markMoving(sql, Maps.toMap(moving, id -> request.arrived()));
                for (String table : List.of("events", "replaced_events", "visits", "replayed_visits")) {
                    eraseRows(sql, table, "entity", erasedIds(sql, table, "entity", request, request.task()), request);
                    // An encounter with a moving geofence reveals where that entity was. A visit to a site does not.
                    eraseRows(sql, table, "geofence", moving, request);
                }
                List<String> replayed = erasedIds(sql, "replay_periods", "entity", request, request.task());
                eraseRows(sql, "replay_periods", "entity", replayed, request);
            }
        }
        setPending(sql, pending, true);
        var _ = deleteSome(sql);
    }

    /** Deletes some messages of the pending requests. Returns false if no request was pending. */
    static boolean deleteSome(Sql sql) throws SQLException {
        List<Erasure> requests = sql.list(
                new Select(COLUMNS, "erasures")
                        .where("is_pending")
                        .then("ORDER BY requested, entity LIMIT " + REQUESTS_PER_STEP),
                row -> read(sql, row));
        if (requests.isEmpty()) {
            return false;
        }
        // This locks the requests first, so that a recorder that adds further messages marks them as pending afterward.
        setPending(sql, requests, false);
        int limit = ROWS_PER_STEP / requests.size();
        int total = 0;
        for (MessageSegment segment : MessageSegment.all(sql)) {
            int deleted;
            do {
                if (total >= ROWS_PER_STEP) {
                    setPending(sql, requests, true);
                    return true;
                }
                deleted = sql.batch(
                        sql.dialect()
                                .deleteAtMost(
                                        limit,
                                        segment.table(),
                                        "entity BETWEEN ? AND ? AND time >= ? AND time < ? AND arrived <= ?"),
                        requests,
                        request -> List.of(
                                request.id(),
                                request.lastId(),
                                request.range().from(),
                                request.range().to(),
                                request.requested()));
                total += deleted;
            } while (deleted >= limit);
        }
        return true;
    }

    private static Erasure read(Sql sql, ResultSet row) throws SQLException {
        Instant from = sql.optionalTime(row, 4);
        TimeRange range = from == null ? TimeRange.ALL : new TimeRange(from, sql.time(row, 5));
        return new Erasure(row.getString(1), row.getBoolean(2), range, sql.time(row, 3), sql.time(row, 3), null);
    }

    private static void setPending(Sql sql, List<Erasure> requests, boolean isPending) throws SQLException {
        sql.batch(
                "UPDATE erasures SET is_pending = ? WHERE requested = ? AND entity = ? AND is_prefix = ?",
                requests,
                request -> List.of(isPending, request.requested(), request.id(), request.isPrefix()));
    }

    /** Deletes the completed requests from before a time. Kafka must have no older messages any more. */
    static void expire(Sql sql, Instant before) throws SQLException {
        sql.update("DELETE FROM erasures WHERE requested < ? AND NOT is_pending", before);
    }

    private static List<String> erasedIds(Sql sql, String table, String column, Erasure request, TaskHeader task)
            throws SQLException {
        Select ids = new Select("DISTINCT " + column, table)
                .where(column + " BETWEEN ? AND ?", request.id(), request.lastId());
        return sql.list(ids, row -> row.getString(1)).stream()
                .filter(task::tracks)
                .toList();
    }

    private static void eraseRows(Sql sql, String table, String column, List<String> ids, Erasure request)
            throws SQLException {
        String delete = "DELETE FROM " + table + " WHERE " + column + " = ? AND arrived <= ?";
        TimeRange range = request.range();
        if (range.equals(TimeRange.ALL)) {
            sql.batch(delete, ids, id -> List.of(id, request.arrived()));
            return;
        }
        String isInRange = switch (table) {
            // A visit that has not ended stays, because its exit would store it again.
            case "visits", "replayed_visits" -> "exited >= ? AND entered < ?";
            case "replay_periods" -> "first_time >= ? AND last_time < ?";
            default -> "time >= ? AND time < ?";
        };
        sql.batch(delete + " AND " + isInRange, ids, id -> List.of(id, request.arrived(), range.from(), range.to()));
    }

    /**
     * Returns the events except those of encounters that began before their moving geofence was erased. Such an event,
     * usually an exit, follows the request, because another task of the tracker has the entity of the event.
     */
    static List<Event> withoutErasedEncounters(Sql sql, List<Event> events) throws SQLException {
        Erased isErased = erasedAfter(sql, Collections.min(Lists.transform(events, Erasures::began)));
        List<Event> kept = new ArrayList<>();
        for (Event event : events) {
            String geofence = event.details().geofence();
            if (geofence == null
                    || !isErased.test(geofence, began(event), event.details().time())
                    || !isMoving(sql, geofence)) {
                kept.add(event);
            }
        }
        return kept;
    }

    private static Instant began(Event event) {
        Instant since = event.details().since();
        return since == null || event.details().replayed() ? event.arrived() : since;
    }

    private static boolean isMoving(Sql sql, String geofence) throws SQLException {
        return !sql.list(new Select("1", "moving_geofences").where("moving_entity = ?", geofence), row -> true)
                .isEmpty();
    }

    /** Returns the messages that no later request has erased. */
    static List<Message> withoutErased(Sql sql, List<Message> messages) throws SQLException {
        Erased isErased = erasedAfter(sql, Collections.min(Lists.transform(messages, Erasures::knownSince)));
        return messages.stream()
                .filter(message -> !isErased.test(message.entity(), knownSince(message), message.time()))
                .toList();
    }

    /** A live message that repeats an old fix must not bring an erased position back. */
    private static Instant knownSince(Message message) {
        return message.isOnlyFix() && !message.segment().replayed() ? message.time() : message.arrived();
    }

    /** Returns a test of the requests after a time, before which no tested row must have been known. */
    private static Erased erasedAfter(Sql sql, Instant earliest) throws SQLException {
        List<Erasure> later =
                sql.list(new Select(COLUMNS, "erasures").where("requested > ?", earliest), row -> read(sql, row));
        if (later.isEmpty()) {
            return (entity, knownSince, time) -> false;
        }
        ListMultimap<String, Erasure> byId = ArrayListMultimap.create();
        ListMultimap<String, Erasure> byPrefix = ArrayListMultimap.create();
        later.forEach(request -> (request.isPrefix() ? byPrefix : byId).put(request.id(), request));
        return (entity, knownSince, time) -> Stream.concat(
                        byId.get(entity).stream(),
                        byPrefix.keySet().stream().filter(entity::startsWith).flatMap(id -> byPrefix.get(id).stream()))
                .anyMatch(request -> knownSince.isBefore(request.requested())
                        && !time.isBefore(request.range().from())
                        && time.isBefore(request.range().to()));
    }
}
