package io.hereabouts.history;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Lists;
import io.hereabouts.history.Change.Message;
import io.hereabouts.history.MessageSegment.Kind;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the {@link MessageSegment}s. Each reading is in exactly one segment, that of its latest arrival. A replay does
 * not replace a reading that has arrived live. Replays follow {@link ReplayedMessages}, and the items of feeds
 * follow {@link FeedArrivals}. Stateless.
 */
final class MessageTables {

    private MessageTables() {}

    static void insert(Sql sql, List<Message> messages) throws SQLException {
        List<Message> kept = StoredFixes.withKeepOfPositions(sql, Erasures.withoutErased(sql, messages));
        List<Message> replayed =
                kept.stream().filter(message -> message.segment().replayed()).toList();
        if (replayed.isEmpty()) {
            insertShown(sql, kept);
            return;
        }
        replayed = ReplayTable.withoutUndone(sql, replayed);
        Stream<Message> live =
                kept.stream().filter(message -> !message.segment().replayed());
        insertShown(
                sql,
                Stream.concat(live, ReplayedMessages.replace(sql, replayed).stream())
                        .toList());
        ReplayTable.add(sql, replayed);
    }

    private static void insertShown(Sql sql, List<Message> kept) throws SQLException {
        insertAll(sql, kept.stream().filter(message -> !message.isOnlyFix()));
        List<Message> fixes = kept.stream().filter(Message::isOnlyFix).toList();
        if (!fixes.isEmpty()) {
            List<Message> added = StoredFixes.withoutRepeated(sql, fixes);
            insertAll(sql, added.stream());
            ReplayedMessages.keepDuplicates(sql, replayedBesides(added, fixes));
        }
    }

    /** Returns each replayed fix once that is not among the added ones. */
    private static List<Message> replayedBesides(List<Message> added, List<Message> fixes) {
        Map<List<Object>, Message> rest = new HashMap<>();
        fixes.stream().filter(fix -> fix.segment().replayed()).forEach(fix -> rest.putIfAbsent(fix.key(), fix));
        added.stream().filter(fix -> fix.segment().replayed()).forEach(fix -> rest.remove(fix.key()));
        return List.copyOf(rest.values());
    }

    static void insertAll(Sql sql, Stream<Message> messages) throws SQLException {
        Map<MessageSegment.Key, List<Message>> bySegment = messages.collect(Collectors.groupingBy(Message::segment));
        // The days are written in order, so that the later of two duplicates remains.
        for (MessageSegment.Key key : bySegment.keySet().stream()
                .sorted(Comparator.comparing(MessageSegment.Key::name))
                .toList()) {
            List<Message> rows = requireNonNull(bySegment.get(key));
            if (key.kind() == Kind.FEED) {
                FeedArrivals.insert(sql, key, rows);
            } else {
                insert(sql, key, rows);
            }
        }
    }

    /** Adds messages to a segment. They are grouped by entity, so that the index and a track need fewer pages. */
    static void insert(Sql sql, MessageSegment.Key key, List<Message> rows) throws SQLException {
        if (rows.isEmpty()) {
            return;
        }
        List<Message> messages = new ArrayList<>(rows.size());
        rows.stream().collect(Collectors.groupingBy(Message::entity)).values().forEach(messages::addAll);
        long id = findOrCreate(sql, key, messages.get(0));
        long bytes = sql.dialect().load(sql, id, messages);
        List<Instant> times = Lists.transform(rows, Message::time);
        if (!key.kind().hasDuplicates()) {
            TimeRange range =
                    new TimeRange(Collections.min(times), Collections.max(times).plusMillis(1));
            deleteDuplicates(sql, key, id, range, messages);
        }
        // These statements come last, because they lock the segment's row against the other recorders.
        sql.update("UPDATE segments SET bytes = ? WHERE id = ? AND bytes < ?", bytes, id, bytes);
        extend(sql, id, "time", times);
        extend(sql, id, "arrived", Lists.transform(rows, Message::arrived));
    }

    /** Leaves each of the messages that were added to a segment in only one segment. */
    private static void deleteDuplicates(Sql sql, MessageSegment.Key key, long id, TimeRange range, List<Message> added)
            throws SQLException {
        for (MessageSegment other : MessageSegment.during(sql, range)) {
            if (other.id() != id) {
                List<Message> candidates =
                        added.stream().filter(other::mayContain).toList();
                if (key.replayed() != other.replayed()) {
                    ReplayedMessages.keepDuplicates(sql, candidates, other);
                }
                if (key.replayed() && !other.replayed()) {
                    deleteIfIn(sql, MessageSegment.table(id), other.table(), candidates);
                } else {
                    delete(sql, other.table(), candidates);
                }
            }
        }
    }

    /** Extends the range that the table {@code segments} has for a column of a segment. */
    private static void extend(Sql sql, long id, String column, List<Instant> times) throws SQLException {
        Instant first = Collections.min(times);
        Instant last = Collections.max(times);
        sql.update(
                "UPDATE segments SET first_%1$s = ? WHERE id = ? AND first_%1$s > ?".formatted(column),
                first,
                id,
                first);
        sql.update(
                "UPDATE segments SET last_%1$s = ? WHERE id = ? AND last_%1$s < ?".formatted(column), last, id, last);
    }

    private static long findOrCreate(Sql sql, MessageSegment.Key key, Message any) throws SQLException {
        Select find = new Select("id", "segments").where("name = ?", key.name());
        List<Long> existing = sql.list(find, row -> row.getLong(1));
        if (!existing.isEmpty()) {
            return existing.get(0);
        }
        int inserted = sql.update(
                "INSERT INTO segments (name, topic_filters, replayed, kind, first_time, last_time, first_arrived,"
                        + " last_arrived, has_shapes, has_replay_ids) VALUES (?, ?, ?, ?, ?, ?, ?, ?, true, ?)"
                        + " ON CONFLICT DO NOTHING",
                key.name(),
                key.filters(),
                key.replayed(),
                key.kind().name(),
                any.time(),
                any.time(),
                any.arrived(),
                any.arrived(),
                key.replayed());
        long id = sql.number(find);
        if (inserted > 0) {
            create(sql, MessageSegment.table(id), key.kind());
        }
        return id;
    }

    static void create(Sql sql, String table, Kind kind) throws SQLException {
        if (kind.hasDuplicates()) {
            sql.dialect().createSegmentOfDuplicates(sql, table);
            sql.update("CREATE INDEX %1$s_by_reading ON %1$s (entity, time, hash, arrived)".formatted(table));
        } else {
            sql.dialect().createSegment(sql, table);
        }
        if (kind.isReplayed()) {
            sql.update("ALTER TABLE " + table + " ADD COLUMN replay bigint");
            sql.update("CREATE INDEX %1$s_by_replay ON %1$s (replay)".formatted(table));
        }
        if (kind == Kind.REPLACED) {
            return;
        }
        String order = kind.isOfFeed() ? "time, arrived, kafka_offset" : "time, kafka_offset";
        sql.update("CREATE INDEX %1$s_by_shape ON %1$s (entity, shape, %2$s)".formatted(table, order));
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

    /**
     * Drops one segment that none of its rules keeps any longer. Returns false if there is no such segment. A mixed
     * segment that is only kept for its positions becomes a segment of positions, so that it gives way like these.
     */
    static boolean dropExpired(Sql sql, Instant now) throws SQLException {
        List<Recording> recordings = Recording.all(sql);
        for (MessageSegment segment : MessageSegment.all(sql)) {
            List<Recording> keeping = recordings.stream()
                    .filter(recording -> segment.filters().contains(recording.filter()))
                    .filter(recording -> !segment.lastArrived().isBefore(recording.keptSince(now)))
                    .toList();
            if (keeping.isEmpty()) {
                drop(sql, segment);
                return true;
            }
            if (segment.isMixed() && keeping.stream().allMatch(Recording::isPositions)) {
                sql.update(
                        "UPDATE segments SET topic_filters = ?, name = name || ' closed ' || id"
                                + " WHERE id = ? AND last_arrived = ?",
                        Recording.POSITIONS.value(),
                        segment.id(),
                        segment.lastArrived());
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
