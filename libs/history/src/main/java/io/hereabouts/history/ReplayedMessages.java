package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.google.common.collect.Lists;
import io.hereabouts.history.Change.Message;
import io.hereabouts.history.MessageSegment.Kind;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.schemas.json.PayloadSummary;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * Decides which replayed messages the history shows. Of the messages with the same entity, topic name, time and field
 * names, it shows those of the replay that has arrived last. The others are kept in segments of the kind
 * {@link Kind#REPLACED}, and come back if that replay is undone. The result does not depend on the order in which the
 * messages are written, so Kafka can be read again. The results of aggregates compete by their
 * {@link ResultSpans} instead. Stateless.
 */
final class ReplayedMessages {

    private static final int SLOTS_PER_QUERY = 500;

    /** The number of messages that one transaction undoes. It holds them in memory, with those that they replace. */
    private static final int ROWS_PER_STEP = 2_000;

    private static final Comparator<Message> BY_ARRIVAL =
            Comparator.comparing(Message::arrived).thenComparingLong(Message::offset);

    /** What a message has in common with the messages that it replaces. A correction may add or remove a position. */
    private record Slot(String entity, Instant time, String topic, int shape) {
        static Slot of(Message message) {
            int shape = message.shape();
            return new Slot(
                    message.entity(),
                    message.time(),
                    message.topic(),
                    message.isOnlyFix() ? -1 : Math.max(shape, ~shape));
        }
    }

    private record Stored(MessageSegment segment, Message message) {}

    private ReplayedMessages() {}

    /** Hides the replayed messages that these replace. Returns those of them that no later replay has replaced. */
    static List<Message> replace(Sql sql, List<Message> messages) throws SQLException {
        Map<Boolean, List<Message>> parts = byIsResult(messages);
        List<Message> shown = new ArrayList<>(replaceInSlots(sql, requireNonNull(parts.get(false))));
        shown.addAll(replaceResults(sql, requireNonNull(parts.get(true))));
        return shown;
    }

    private static Map<Boolean, List<Message>> byIsResult(List<Message> messages) {
        return messages.stream().collect(Collectors.partitioningBy(each -> TrackerTopics.isAggregate(each.topic())));
    }

    /** The topic name of a result contains its place. */
    private static Collection<List<Message>> byPlaceAndAggregate(List<Message> results) {
        return results.stream().collect(Collectors.groupingBy(Message::topic)).values();
    }

    private static boolean isAlone(Sql sql, List<Message> messages, TimeRange range) throws SQLException {
        long replay = messages.getFirst().replay();
        return messages.stream().allMatch(each -> each.replay() == replay) && !ReplayTable.hasOther(sql, replay, range);
    }

    private static List<Message> replaceResults(Sql sql, List<Message> results) throws SQLException {
        if (results.isEmpty()) {
            return results;
        }
        ReplayStarts starts = new ReplayStarts(sql);
        List<MessageSegment> segments = MessageSegment.all(sql).stream()
                .filter(segment -> segment.replayed() && segment.hasResults())
                .toList();
        List<Message> shown = new ArrayList<>();
        List<Message> hidden = new ArrayList<>();
        for (List<Message> added : byPlaceAndAggregate(results)) {
            ResultSpans spans = ResultSpans.add(sql, added, starts);
            added.forEach(each -> (spans.isReplaced(each) ? hidden : shown).add(each));
            for (long replay : Set.copyOf(Lists.transform(added, Message::replay))) {
                List<Stored> replaced = rivalsOf(sql, segments, added.getFirst(), spans, replay);
                replaced.removeIf(each -> !spans.isReplaced(each.message));
                delete(sql, replaced);
                replaced.forEach(each -> hidden.add(each.message));
            }
        }
        hide(sql, hidden);
        return shown;
    }

    /** Returns the shown results of other replays within the range of a replay, at the place of some result. */
    private static List<Stored> rivalsOf(
            Sql sql, List<MessageSegment> segments, Message result, ResultSpans spans, long replay)
            throws SQLException {
        List<Stored> rivals = new ArrayList<>();
        for (MessageSegment segment : segments) {
            if (segment.kind() != Kind.REPLACED && (!segment.hasReplayIds() || spans.hasRival(replay))) {
                Select others = resultsLike(result, segment, spans.rangeOf(replay))
                        .whereGiven("replay <> ?", segment.hasReplayIds() ? replay : null);
                rivals.addAll(sql.list(others, row -> read(sql, segment, row)));
            }
        }
        return rivals;
    }

    /** Selects the results that have the place and the aggregate of a given one. */
    private static Select resultsLike(Message result, MessageSegment segment, TimeRange range) {
        return new Select(columnsOf(segment), segment.table())
                .where("entity = ? AND topic = ?", result.entity(), result.topic())
                .where("time >= ? AND time < ?", range.from(), range.to());
    }

    /** Returns the hidden messages that these messages can have replaced. */
    private static List<Stored> replacedBy(Sql sql, List<Message> messages) throws SQLException {
        Map<Boolean, List<Message>> parts = byIsResult(messages);
        List<Stored> found = inSlotsOf(
                sql, MessageSegment.ofReplacedDuring(sql, rangeOf(messages)), requireNonNull(parts.get(false)));
        List<MessageSegment> segments = MessageSegment.ofReplacedDuring(sql, TimeRange.ALL);
        for (List<Message> results : byPlaceAndAggregate(requireNonNull(parts.get(true)))) {
            var upToLast = new TimeRange(TimeRange.ALL.from(), rangeOf(results).to());
            for (MessageSegment segment : segments) {
                if (segment.hasResults()) {
                    found.addAll(sql.list(
                            resultsLike(results.getFirst(), segment, upToLast), row -> read(sql, segment, row)));
                }
            }
        }
        return found;
    }

    private static List<Message> replaceInSlots(Sql sql, List<Message> messages) throws SQLException {
        if (messages.isEmpty()) {
            return messages;
        }
        TimeRange range = rangeOf(messages);
        boolean isAlone = isAlone(sql, messages, range);
        List<MessageSegment> segments = MessageSegment.during(sql, range).stream()
                .filter(segment -> segment.replayed() && !(isAlone && segment.hasReplayIds()))
                .toList();
        if (isAlone && segments.isEmpty()) {
            return messages;
        }
        List<Stored> stored = inSlotsOf(sql, segments, messages);
        Map<Slot, Message> latest = new HashMap<>();
        for (List<Message> some : List.of(Lists.transform(stored, Stored::message), messages)) {
            some.stream()
                    .filter(each -> each.replay() != ReplayTable.NO_ID)
                    .forEach(each -> latest.merge(Slot.of(each), each, BinaryOperator.maxBy(BY_ARRIVAL)));
        }
        List<Message> shown = new ArrayList<>();
        List<Message> hidden = new ArrayList<>();
        messages.forEach(each -> (isLatest(each, latest) ? shown : hidden).add(each));
        List<Stored> replaced =
                stored.stream().filter(each -> !isLatest(each.message, latest)).toList();
        delete(sql, replaced);
        replaced.forEach(each -> hidden.add(each.message));
        hide(sql, hidden);
        return shown;
    }

    private static void hide(Sql sql, List<Message> messages) throws SQLException {
        MessageTables.insertAll(sql, messages.stream().map(each -> each.withKind(Kind.REPLACED)));
    }

    /**
     * Keeps hidden copies of replayed messages that the history does not show, because it has their duplicates. An undo
     * needs them to find the messages that they have replaced.
     */
    static void keepDuplicates(Sql sql, List<Message> duplicates) throws SQLException {
        if (mayHaveReplaced(sql, duplicates)) {
            hide(
                    sql,
                    duplicates.stream()
                            .filter(each -> each.replay() != ReplayTable.NO_ID)
                            .toList());
        }
    }

    /** Does the same for live messages that are added beside a segment of replays, or the other way around. */
    static void keepDuplicates(Sql sql, List<Message> added, MessageSegment other) throws SQLException {
        if (mayHaveReplaced(sql, added)) {
            List<Message> stored = Lists.transform(inSlotsOf(sql, List.of(other), added), Stored::message);
            Set<List<Object>> live = new HashSet<>(Lists.transform(other.replayed() ? added : stored, Message::key));
            List<Message> replayed = other.replayed() ? stored : added;
            keepDuplicates(
                    sql,
                    replayed.stream().filter(each -> live.contains(each.key())).toList());
        }
    }

    private static boolean mayHaveReplaced(Sql sql, List<Message> messages) throws SQLException {
        return !messages.isEmpty()
                && !MessageSegment.ofReplacedDuring(sql, rangeOf(messages)).isEmpty();
    }

    /** A message without an id replaces nothing, because nobody could undo that. */
    private static boolean isLatest(Message message, Map<Slot, Message> latest) {
        Message last = latest.get(Slot.of(message));
        return last == null || last.replay() == message.replay() || BY_ARRIVAL.compare(message, last) > 0;
    }

    /** Deletes some messages of the undone replays, and restores what they replaced. Returns false if none is left. */
    static boolean undoSome(Sql sql) throws SQLException {
        Select pending = new Select("replay, undone", "replays").where("is_pending");
        List<Map.Entry<Long, Instant>> next =
                sql.list(pending.then("ORDER BY undone LIMIT 1"), row -> Map.entry(row.getLong(1), sql.time(row, 2)));
        if (next.isEmpty()) {
            return false;
        }
        long replay = next.getFirst().getKey();
        Instant undone = next.getFirst().getValue();
        // This locks the request first, so that a recorder that adds further messages marks it as pending afterward.
        if (sql.update("UPDATE replays SET is_pending = false WHERE replay = ? AND undone = ?", replay, undone) == 0) {
            return true;
        }
        ResultSpans.undo(sql, replay, undone);
        for (MessageSegment segment : MessageSegment.all(sql)) {
            if (segment.hasReplayIds() && undoSomeIn(sql, segment, replay, undone)) {
                sql.update("UPDATE replays SET is_pending = true WHERE replay = ?", replay);
                break;
            }
        }
        return true;
    }

    private static boolean undoSomeIn(Sql sql, MessageSegment segment, long replay, Instant undone)
            throws SQLException {
        List<Stored> rows = sql.list(
                new Select(columnsOf(segment), segment.table())
                        .where("replay = ? AND arrived <= ?", replay, undone)
                        .then("LIMIT " + ROWS_PER_STEP),
                row -> read(sql, segment, row));
        if (rows.isEmpty()) {
            return false;
        }
        // A hidden message can have replaced others too. Inserting them again decides which of them are shown.
        List<Stored> replaced = replacedBy(sql, Lists.transform(rows, Stored::message));
        if (segment.kind() != Kind.REPLACED) {
            delete(sql, rows);
        }
        if (!replaced.isEmpty()) {
            delete(sql, replaced);
            MessageTables.insert(sql, Lists.transform(replaced, each -> each.message.withKind(Kind.REPLAYED)));
        }
        return true;
    }

    private static TimeRange rangeOf(List<Message> messages) {
        List<Instant> times = Lists.transform(messages, Message::time);
        return new TimeRange(Collections.min(times), Collections.max(times).plusMillis(1));
    }

    /** Returns the stored messages that have the slot of one of these messages. */
    private static List<Stored> inSlotsOf(Sql sql, List<MessageSegment> segments, List<Message> messages)
            throws SQLException {
        Set<Slot> slots = new HashSet<>(Lists.transform(messages, Slot::of));
        List<Stored> found = new ArrayList<>();
        for (MessageSegment segment : segments) {
            Set<List<Object>> keys = new LinkedHashSet<>();
            messages.stream()
                    .filter(each -> !each.time().isBefore(segment.first())
                            && !each.time().isAfter(segment.last()))
                    .forEach(each -> keys.add(List.of(each.entity(), each.time())));
            String join = sql.dialect().joinEach(segment.table(), "entity = listed_id AND time = listed_time");
            for (List<List<Object>> some : Lists.partition(List.copyOf(keys), SLOTS_PER_QUERY)) {
                String listed = "(WITH listed (listed_id, listed_time) AS (%s) SELECT * FROM listed) wanted %s"
                        .formatted(Sql.rows(some.size(), 2), join);
                List<Object> values = some.stream().flatMap(List::stream).toList();
                sql.scan(new Select(columnsOf(segment), listed, values), row -> {
                    Stored stored = read(sql, segment, row);
                    if (slots.contains(Slot.of(stored.message))) {
                        found.add(stored);
                    }
                    return true;
                });
            }
        }
        return found;
    }

    private static String columnsOf(MessageSegment segment) {
        return "entity, time, hash, kafka_offset, arrived, lon, lat, topic, payload, raw_payload, "
                + (segment.hasShapes() ? "shape, " : "0, ") + (segment.hasReplayIds() ? "replay" : "0");
    }

    private static Stored read(Sql sql, MessageSegment segment, ResultSet row) throws SQLException {
        Instant arrived = sql.time(row, 5);
        Location location = row.getObject(6) == null ? null : new Location(row.getDouble(6), row.getDouble(7));
        String topic = row.getString(8);
        String json = row.getString(9);
        byte[] raw = row.getBytes(10);
        int shape = segment.hasShapes()
                ? row.getInt(11)
                : Changes.shapeOf(
                        topic,
                        PayloadSummary.of(ByteBuffer.wrap(
                                raw != null ? raw : requireNonNullElse(json, "").getBytes(UTF_8))),
                        location != null);
        // A segment is found by the topic filters of its rules, and expires by their current keep.
        List<HistoryRule> rules = Lists.transform(segment.filters(), filter -> new HistoryRule("stored", filter, 1));
        return new Stored(
                segment,
                new Message(
                        MessageSegment.Key.of(List.copyOf(rules), arrived, segment.kind()),
                        row.getString(1),
                        sql.time(row, 2),
                        row.getLong(3),
                        shape,
                        row.getLong(4),
                        arrived,
                        location,
                        topic,
                        json,
                        raw,
                        /* isRefresh= */ false,
                        row.getLong(12),
                        /* standsFor= */ null));
    }

    /** All replaced messages of a slot are read together, so their key need not tell their replays apart. */
    private static void delete(Sql sql, List<Stored> rows) throws SQLException {
        Map<String, List<Message>> byTable = new HashMap<>();
        rows.forEach(each -> byTable.computeIfAbsent(each.segment.table(), _ -> new ArrayList<>())
                .add(each.message));
        for (Map.Entry<String, List<Message>> each : byTable.entrySet()) {
            MessageTables.delete(sql, each.getKey(), each.getValue());
        }
    }
}
