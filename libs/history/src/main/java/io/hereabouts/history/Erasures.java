package io.hereabouts.history;

import com.google.common.collect.Lists;
import io.hereabouts.history.Change.Erasure;
import io.hereabouts.history.Change.Message;
import io.hereabouts.schemas.kafka.TaskHeader;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Carries out requests to erase history. The requests are also stored, because Kafka still has the erased messages, and
 * a new rule would record them again. Stateless.
 */
final class Erasures {

    /** The number of messages after which a transaction stops deleting, because the recorder may be waiting for it. */
    static final int ROWS_PER_STEP = 10_000;

    private static final int REQUESTS_PER_STEP = 100;

    private Erasures() {}

    /** Stores requests, deletes their events and visits, and begins to {@linkplain #deleteSome delete} messages. */
    static void apply(Sql sql, List<Erasure> requests) throws SQLException {
        sql.dialect().allowLongStatements(sql);
        List<Erasure> pending = new ArrayList<>();
        for (Erasure request : requests) {
            int stored = sql.update(
                    "INSERT INTO erasures VALUES (?, ?, ?, true) ON CONFLICT DO NOTHING",
                    request.requested(),
                    request.id(),
                    request.isPrefix());
            // The request in publications is never skipped, because earlier messages may have been written after its
            // copy.
            if (stored > 0 || request.task() == null) {
                pending.add(request);
            }
            if (request.task() != null) {
                eraseRows(sql, "events", request, request.task());
                eraseRows(sql, "visits", request, request.task());
            }
        }
        setPending(sql, pending, true);
        var unused = deleteSome(sql);
    }

    /** Deletes some messages of the pending requests. Returns false if no request was pending. */
    static boolean deleteSome(Sql sql) throws SQLException {
        List<Erasure> requests = sql.list(
                new Select("entity, is_prefix, requested", "erasures")
                        .where("is_pending")
                        .then("ORDER BY requested, entity LIMIT " + REQUESTS_PER_STEP),
                row -> new Erasure(row.getString(1), row.getBoolean(2), sql.time(row, 3), sql.time(row, 3), null));
        if (requests.isEmpty()) {
            return false;
        }
        // This locks the requests first, so that a recorder that adds further messages marks them as pending afterward.
        setPending(sql, requests, false);
        int limit = ROWS_PER_STEP / requests.size();
        int total = 0;
        for (MessageSegment segment : MessageSegment.during(sql, TimeRange.ALL)) {
            int deleted;
            do {
                if (total >= ROWS_PER_STEP) {
                    setPending(sql, requests, true);
                    return true;
                }
                deleted = sql.batch(
                        sql.dialect().deleteAtMost(limit, segment.table(), "entity BETWEEN ? AND ? AND arrived <= ?"),
                        requests,
                        request -> List.of(request.id(), request.lastId(), request.requested()));
                total += deleted;
            } while (deleted >= limit);
        }
        return true;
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

    private static void eraseRows(Sql sql, String table, Erasure request, TaskHeader task) throws SQLException {
        List<String> entities = sql.list(
                new Select("DISTINCT entity", table).where("entity BETWEEN ? AND ?", request.id(), request.lastId()),
                row -> row.getString(1));
        sql.batch(
                "DELETE FROM " + table + " WHERE entity = ? AND arrived <= ?",
                entities.stream().filter(task::tracks).toList(),
                entity -> List.of(entity, request.arrived()));
    }

    /** Returns the messages that no later request has erased. */
    static List<Message> withoutErased(Sql sql, List<Message> messages) throws SQLException {
        Map<String, Instant> byId = new HashMap<>();
        Map<String, Instant> byPrefix = new HashMap<>();
        Select later = new Select("entity, is_prefix, requested", "erasures")
                .where("requested > ?", Collections.min(Lists.transform(messages, Message::arrived)))
                .then("ORDER BY requested");
        sql.scan(later, row -> {
            (row.getBoolean(2) ? byPrefix : byId).put(row.getString(1), sql.time(row, 3));
            return true;
        });
        if (byId.isEmpty() && byPrefix.isEmpty()) {
            return messages;
        }
        List<Message> kept = new ArrayList<>(messages);
        kept.removeIf(message -> message.arrived().isBefore(byId.getOrDefault(message.entity(), Instant.MIN)));
        byPrefix.forEach((prefix, requested) -> kept.removeIf(message ->
                message.entity().startsWith(prefix) && message.arrived().isBefore(requested)));
        return kept;
    }
}
