package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import com.google.common.hash.Hashing;
import io.hereabouts.history.Change.Message;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Keeps the table {@code replays}, which says when a replay was undone, and which event times its messages have. An
 * undo is stored, because Kafka still has the messages, and a new rule would record them again. Stateless.
 */
final class ReplayTable {

    /** The key of the replayed rows without an id, and of all live rows. */
    static final long NO_ID = 0;

    private ReplayTable() {}

    /** Returns the number that stands for a {@link ReplayId} in the tables. */
    static long keyOf(String id) {
        return id.equals(ReplayId.NONE)
                ? NO_ID
                : Hashing.farmHashFingerprint64().hashString(id, UTF_8).asLong();
    }

    /** Notes the times of replayed messages. Call it last, because it locks the rows against the other recorders. */
    static void add(Sql sql, List<Message> messages) throws SQLException {
        Map<Long, List<Message>> byReplay =
                messages.stream().collect(Collectors.groupingBy(Message::replay, TreeMap::new, Collectors.toList()));
        sql.batch(
                "INSERT INTO replays (replay, first_time, last_time, last_arrived) VALUES (?, ?, ?, ?)"
                        + " ON CONFLICT (replay) DO UPDATE SET "
                        + String.join(
                                ", ",
                                extend("replays", "first_time", "<"),
                                extend("replays", "last_time", ">"),
                                extend("replays", "last_arrived", ">")),
                byReplay.entrySet(),
                each -> List.of(
                        each.getKey(),
                        Collections.min(Lists.transform(each.getValue(), Message::time)),
                        Collections.max(Lists.transform(each.getValue(), Message::time)),
                        Collections.max(Lists.transform(each.getValue(), Message::arrived))));
    }

    /** Returns the assignment of an upsert that keeps the stored value if it compares like this with the new one. */
    static String extend(String table, String column, String comparison) {
        return "%2$s = CASE WHEN %1$s.%2$s %3$s excluded.%2$s THEN %1$s.%2$s ELSE excluded.%2$s END"
                .formatted(table, column, comparison);
    }

    /** Returns whether any replay but this one has messages in a range of event times. */
    static boolean hasOther(Sql sql, long replay, TimeRange range) throws SQLException {
        Select others = new Select("1", "replays")
                .where("replay <> ? AND last_time >= ? AND first_time < ?", replay, range.from(), range.to());
        return !sql.list(others.then("LIMIT 1"), row -> true).isEmpty();
    }

    /** Stores that the messages of a replay up to a time of arrival are undone, and are still to be deleted. */
    static void markUndone(Sql sql, long replay, Instant requested) throws SQLException {
        sql.update(
                "INSERT INTO replays (replay, last_arrived, undone, is_pending) VALUES (?, ?, ?, true)"
                        + " ON CONFLICT (replay) DO UPDATE SET is_pending = true, "
                        + extend("replays", "undone", ">") + ", " + extend("replays", "last_arrived", ">"),
                replay,
                requested,
                requested);
    }

    /**
     * Returns the replays that have sent no message since their undo. A result of such a replay was computed before
     * the undo reached the members of its place.
     */
    static Set<Long> ended(Sql sql) throws SQLException {
        Select ended = new Select("replay", "replays")
                .where("replay <> ? AND last_arrived <= undone", NO_ID)
                .where("NOT EXISTS (SELECT 1 FROM replay_periods p"
                        + " WHERE p.replay = replays.replay AND p.messages > 0 AND p.arrived > replays.undone)");
        return new HashSet<>(sql.list(ended, row -> row.getLong(1)));
    }

    /** Returns the replayed messages that no later request has undone, without results of {@link #ended} replays. */
    static List<Message> withoutUndone(Sql sql, List<Message> messages) throws SQLException {
        Map<Long, Instant> undone = new HashMap<>();
        sql.scan(new Select("replay, undone", "replays").where("undone IS NOT NULL"), row -> {
            undone.put(row.getLong(1), sql.time(row, 2));
            return true;
        });
        List<Message> later = messages.stream()
                .filter(message -> message.arrived().isAfter(undone.getOrDefault(message.replay(), Instant.MIN)))
                .toList();
        if (later.stream().noneMatch(message -> undone.containsKey(message.replay()))) {
            return later;
        }
        Set<Long> ended = ended(sql);
        later.stream()
                .filter(each -> !TrackerTopics.isAggregate(each.topic()))
                .map(Message::replay)
                .forEach(ended::remove);
        return later.stream()
                .filter(message -> !ended.contains(message.replay()))
                .toList();
    }

    /**
     * Deletes the replays from before a time that have no messages any more. Kafka must have no older messages. The
     * list of replays goes last too, when neither messages nor events are left to undo.
     */
    static void expire(Sql sql, Instant before) throws SQLException {
        sql.update(
                "DELETE FROM replays WHERE last_arrived < ? AND NOT is_pending AND NOT EXISTS"
                        + " (SELECT 1 FROM segments WHERE has_replay_ids AND first_arrived <= replays.last_arrived)",
                before);
        for (String table : List.of("replay_periods", "result_spans")) {
            sql.update(
                    "DELETE FROM " + table + " WHERE arrived < ? AND replay NOT IN (SELECT replay FROM replays)",
                    before);
        }
        sql.update("DELETE FROM corrections WHERE arrived < ?", before);
    }
}
