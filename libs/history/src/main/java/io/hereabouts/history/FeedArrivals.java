package io.hereabouts.history;

import com.google.common.collect.Comparators;
import com.google.common.collect.Lists;
import io.hereabouts.history.Change.Message;
import io.hereabouts.history.MessageSegment.Kind;
import io.hereabouts.model.event.MessageTime;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Stores the items of HTTP feeds so that a past state can tell what had arrived by its time. The first arrival of a
 * reading is in a segment of the kind {@link Kind#FEED}. A further arrival is stored as a {@link Kind#FEED_DUPLICATES
 * duplicate} only if a past state needs it, so most refreshes of an item with a time of its own write nothing.
 * Stateless.
 */
final class FeedArrivals {

    /** How often the refresh of an unchanged reading is stored. A past state reads the arrivals of a whole day. */
    private static final Duration REFRESH_INTERVAL = Duration.ofHours(1);

    private static final int READINGS_PER_QUERY = 500;

    private FeedArrivals() {}

    /** Stores publications of items that have this key, in the order of their arrival. */
    static void insert(Sql sql, MessageSegment.Key key, List<Message> published) throws SQLException {
        List<MessageSegment> segments = segmentsThatKeep(sql, key);
        List<Message> items = withTimesOfTracker(sql, published);
        Map<List<Object>, Instant> lastArrivals = new HashMap<>();
        for (MessageSegment segment : segments) {
            addLastArrivals(sql, segment, items, lastArrivals);
        }
        Map<String, Instant> removals = removalsBeforeRefreshes(sql, items);
        List<Message> readings = new ArrayList<>();
        List<Message> duplicates = new ArrayList<>();
        for (Message item : items) {
            Instant last = lastArrivals.get(item.key());
            if (last == null || isNeeded(item, last, removals.getOrDefault(item.entity(), Instant.MIN))) {
                (last == null ? readings : duplicates).add(item);
                lastArrivals.put(item.key(), item.arrived());
            }
        }
        MessageTables.insert(sql, key, readings);
        MessageTables.insert(sql, new MessageSegment.Key(key.day(), key.rules(), Kind.FEED_DUPLICATES), duplicates);
        duplicates.removeIf(Message::isRefresh);
        if (!duplicates.isEmpty()) {
            makeNewest(sql, segmentsThatKeep(sql, key), duplicates);
        }
    }

    /** Dates an item by its arrival if its own time has gone back by over a year, as {@link MessageTime#of} does. */
    private static List<Message> withTimesOfTracker(Sql sql, List<Message> items) throws SQLException {
        Set<List<String>> seen = new HashSet<>();
        List<Message> old = items.stream()
                .filter(item -> item.time()
                        .plusMillis(MessageTime.MAX_JUMP - MessageTime.MAX_AHEAD)
                        .isBefore(item.arrived()))
                .filter(item -> seen.add(List.of(item.entity(), item.topic())))
                .toList();
        Map<List<String>, Long> newest = new HashMap<>();
        for (List<Message> some : Lists.partition(old, READINGS_PER_QUERY)) {
            addNewestTimes(sql, some, newest);
        }
        List<Message> dated = new ArrayList<>(items.size());
        for (Message item : items) {
            List<String> key = List.of(item.entity(), item.topic());
            long time = MessageTime.of(
                    item.time().toEpochMilli(),
                    item.arrived().toEpochMilli(),
                    /* isLive= */ true,
                    newest.getOrDefault(key, 0L));
            newest.merge(key, time, Math::max);
            dated.add(item.withTime(Instant.ofEpochMilli(time)));
        }
        return dated;
    }

    /** Adds the newest stored time of each item since its last removal, by its entity and its topic name. */
    private static void addNewestTimes(Sql sql, List<Message> items, Map<List<String>, Long> newest)
            throws SQLException {
        Instant until = Collections.max(Lists.transform(items, Message::arrived));
        Map<String, Instant> removals = Removals.last(sql, Lists.transform(items, Message::entity), until);
        List<Object> values = new ArrayList<>();
        items.forEach(item -> Collections.addAll(
                values,
                item.entity(),
                item.topic(),
                removals.getOrDefault(item.entity(), Instant.EPOCH),
                item.arrived()));
        String listed = "(WITH listed (item, own_topic, removed, until) AS (%s) SELECT * FROM listed) found"
                .formatted(Sql.rows(items.size(), 4));
        TimeRange lastDay = new TimeRange(until.minus(Duration.ofDays(1)), until.plusMillis(1));
        for (MessageSegment segment : MessageSegment.ofStateDuring(sql, lastDay)) {
            if (segment.isOfFeed()) {
                String columns = "item, own_topic, (SELECT time FROM " + segment.table()
                        + " WHERE entity = item AND topic = own_topic AND arrived > removed AND arrived <= until"
                        + " ORDER BY time DESC LIMIT 1)";
                sql.scan(new Select(columns, listed, values), row -> {
                    Instant time = sql.optionalTime(row, 3);
                    if (time != null) {
                        newest.merge(List.of(row.getString(1), row.getString(2)), time.toEpochMilli(), Math::max);
                    }
                    return true;
                });
            }
        }
    }

    /**
     * Returns whether a duplicate changes a past state. The item may have returned to its feed or to earlier values,
     * or the tracker may have forgotten it since the last stored arrival.
     */
    private static boolean isNeeded(Message duplicate, Instant lastArrival, Instant lastRemoval) {
        return !duplicate.isRefresh()
                || !lastArrival.isAfter(lastRemoval)
                || !lastArrival.plus(REFRESH_INTERVAL).isAfter(duplicate.arrived());
    }

    /** Returns the segments of live messages that all rules of a key keep, the newest first. */
    private static List<MessageSegment> segmentsThatKeep(Sql sql, MessageSegment.Key key) throws SQLException {
        return MessageSegment.all(sql).stream()
                .filter(segment -> !segment.replayed()
                        && key.rules().stream()
                                .allMatch(rule -> segment.filters().contains(rule.topic())))
                .sorted(Comparator.comparing(MessageSegment::lastArrived).reversed())
                .toList();
    }

    /** Updates the last arrival of each reading that a segment has, unless a later arrival is known. */
    private static void addLastArrivals(
            Sql sql, MessageSegment segment, List<Message> items, Map<List<Object>, Instant> lastArrivals)
            throws SQLException {
        List<List<Object>> candidates = items.stream()
                .filter(segment::mayContain)
                .map(Message::key)
                .filter(key -> lastArrivals.getOrDefault(key, Instant.MIN).isBefore(segment.lastArrived()))
                .toList();
        for (List<List<Object>> some : Lists.partition(candidates, READINGS_PER_QUERY)) {
            String readings = "(WITH listed (id, own_time, own_hash) AS (%s) SELECT * FROM listed) found"
                    .formatted(Sql.rows(some.size(), 3));
            String columns = "id, own_time, own_hash, (SELECT max(arrived) FROM " + segment.table()
                    + " WHERE entity = id AND time = own_time AND hash = own_hash)";
            sql.scan(
                    new Select(
                            columns,
                            readings,
                            some.stream().flatMap(List::stream).toList()),
                    row -> {
                        Instant arrived = sql.optionalTime(row, 4);
                        if (arrived != null) {
                            // Version 4.1.0 has stored items like other messages, whose arrival a past state ignores.
                            lastArrivals.merge(
                                    List.of(row.getString(1), sql.time(row, 2), row.getLong(3)),
                                    segment.isOfFeed() ? arrived : Instant.EPOCH,
                                    Comparators::max);
                        }
                        return true;
                    });
        }
    }

    private static Map<String, Instant> removalsBeforeRefreshes(Sql sql, List<Message> items) throws SQLException {
        Map<String, Instant> removals = new HashMap<>();
        for (List<Message> some :
                Lists.partition(items.stream().filter(Message::isRefresh).toList(), READINGS_PER_QUERY)) {
            Instant until = Collections.max(Lists.transform(some, Message::arrived));
            removals.putAll(Removals.last(sql, Lists.transform(some, Message::entity), until));
        }
        return removals;
    }

    /** Lets stored readings follow all others of their time in tracks and series, because they hold again. */
    private static void makeNewest(Sql sql, List<MessageSegment> segments, List<Message> duplicates)
            throws SQLException {
        for (MessageSegment segment : segments) {
            if (segment.kind() != Kind.FEED_DUPLICATES) {
                sql.batch(
                        "UPDATE " + segment.table()
                                + " SET kafka_offset = ? WHERE entity = ? AND time = ? AND hash = ?",
                        duplicates.stream().filter(segment::mayContain).toList(),
                        each -> List.of(each.offset(), each.entity(), each.time(), each.hash()));
            }
        }
    }
}
