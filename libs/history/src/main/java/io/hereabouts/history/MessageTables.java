package io.hereabouts.history;

import io.hereabouts.history.Change.Message;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;

/**
 * Writes the {@link MessageSegment}s. Each reading is in exactly one segment, that of its latest arrival. A replay does
 * not replace a reading that has arrived live. Stateless.
 */
final class MessageTables {

    private MessageTables() {}

    static void insert(Sql sql, List<Message> messages) throws SQLException {
        Map<MessageSegment.Key, Rows> bySegment = new HashMap<>();
        for (Message message : Erasures.withoutErased(sql, messages)) {
            bySegment.computeIfAbsent(message.segment(), Rows::new).add(message);
        }
        // The days are written in order, so that the later of two duplicates remains.
        for (Rows rows : bySegment.values().stream()
                .sorted(Comparator.comparing(each -> each.key.name()))
                .toList()) {
            insert(sql, rows);
        }
    }

    /** The new messages of one segment. They are grouped by entity, so that the index and a track need fewer pages. */
    private static final class Rows {

        private final MessageSegment.Key key;
        private final Map<String, List<Message>> byEntity = new HashMap<>();
        private final LongSummaryStatistics times = new LongSummaryStatistics();
        private long lastArrived;

        Rows(MessageSegment.Key key) {
            this.key = key;
        }

        void add(Message message) {
            byEntity.computeIfAbsent(message.entity(), entity -> new ArrayList<>())
                    .add(message);
            times.accept(message.time().toEpochMilli());
            lastArrived = Math.max(lastArrived, message.arrived().toEpochMilli());
        }
    }

    private static void insert(Sql sql, Rows rows) throws SQLException {
        List<Message> messages = new ArrayList<>();
        rows.byEntity.values().forEach(messages::addAll);
        Instant first = Instant.ofEpochMilli(rows.times.getMin());
        Instant last = Instant.ofEpochMilli(rows.times.getMax());
        Instant arrived = Instant.ofEpochMilli(rows.lastArrived);
        long id = findOrCreate(sql, rows.key, messages.get(0));
        sql.dialect().load(sql, MessageSegment.table(id), messages);
        for (MessageSegment other : MessageSegment.during(sql, new TimeRange(first, last.plusMillis(1)))) {
            if (other.id() != id) {
                List<Message> candidates =
                        messages.stream().filter(other::mayContain).toList();
                if (rows.key.replayed() && !other.replayed()) {
                    deleteIfIn(sql, MessageSegment.table(id), other.table(), candidates);
                } else {
                    delete(sql, other.table(), candidates);
                }
            }
        }
        long bytes = messages.stream().mapToLong(SizeLimit::bytesOf).sum();
        // These statements come last, because they lock the segment's row against the other recorders.
        sql.update("UPDATE segments SET bytes = bytes + ? WHERE id = ?", bytes, id);
        sql.update("UPDATE segments SET first_time = ? WHERE id = ? AND first_time > ?", first, id, first);
        sql.update("UPDATE segments SET last_time = ? WHERE id = ? AND last_time < ?", last, id, last);
        sql.update("UPDATE segments SET last_arrived = ? WHERE id = ? AND last_arrived < ?", arrived, id, arrived);
    }

    private static long findOrCreate(Sql sql, MessageSegment.Key key, Message any) throws SQLException {
        Select find = new Select("id", "segments").where("name = ?", key.name());
        List<Long> existing = sql.list(find, row -> row.getLong(1));
        if (!existing.isEmpty()) {
            return existing.get(0);
        }
        int inserted = sql.update(
                "INSERT INTO segments (name, topic_filters, replayed, first_time, last_time, last_arrived, has_shapes)"
                        + " VALUES (?, ?, ?, ?, ?, ?, true) ON CONFLICT DO NOTHING",
                key.name(),
                key.filters(),
                key.replayed(),
                any.time(),
                any.time(),
                any.arrived());
        long id = sql.list(find, row -> row.getLong(1)).get(0);
        if (inserted > 0) {
            String table = MessageSegment.table(id);
            sql.dialect().createSegment(sql, table);
            sql.update("CREATE INDEX %1$s_by_shape ON %1$s (entity, shape, time, kafka_offset)".formatted(table));
        }
        return id;
    }

    /** Deletes the duplicates of these messages from a segment. */
    static void delete(Sql sql, String table, List<Message> messages) throws SQLException {
        sql.batch("DELETE FROM " + table + " WHERE entity = ? AND time = ? AND hash = ?", messages, Message::key);
    }

    /** Deletes those of the messages from a segment that another segment has too. */
    private static void deleteIfIn(Sql sql, String table, String other, List<Message> messages) throws SQLException {
        sql.batch(
                "DELETE FROM " + table + " WHERE (entity, time, hash) IN (SELECT entity, time, hash FROM " + other
                        + " WHERE entity = ? AND time = ? AND hash = ?)",
                messages,
                Message::key);
    }

    /** Drops one segment that none of its rules keeps any longer. Returns false if there is no such segment. */
    static boolean dropExpired(Sql sql, Instant now) throws SQLException {
        List<Recording> recordings = Recording.all(sql);
        for (MessageSegment segment : MessageSegment.during(sql, TimeRange.ALL)) {
            if (recordings.stream()
                    .filter(recording -> segment.filters().contains(recording.filter()))
                    .allMatch(recording -> segment.lastArrived().isBefore(recording.keptSince(now)))) {
                drop(sql, segment);
                return true;
            }
        }
        return false;
    }

    static void drop(Sql sql, MessageSegment segment) throws SQLException {
        sql.dialect().dropSegment(sql, segment.table());
        // A recorder may have added newer messages since the segment was listed.
        if (sql.update("DELETE FROM segments WHERE id = ? AND last_arrived = ?", segment.id(), segment.lastArrived())
                == 0) {
            throw new SQLTransactionRollbackException("another recorder has changed the segment");
        }
    }
}
