package io.hereabouts.history;

import io.hereabouts.model.event.MessageTime;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * A table of messages that expire together, because they arrived on the same day and match the same rules. Immutable.
 *
 * @param filters the topic filters that the messages have matched
 * @param hasShapes whether the table has the column {@code shape}, which version 4.0.0 lacked
 * @param hasReplayIds whether the table has the column {@code replay}, which the replays of version 4.2.0 lacked
 * @param first the earliest event time in the table
 * @param last the latest event time in the table
 */
record MessageSegment(
        long id,
        List<TopicFilter> filters,
        Kind kind,
        boolean hasShapes,
        boolean hasReplayIds,
        Instant first,
        Instant last,
        Instant lastArrived) {

    private static final String OVERLAPS = "last_time >= ? AND first_time < ?";

    /** The origin of the messages in a segment. The names are stored. */
    enum Kind {
        LIVE,

        /** Replays are kept apart, so that a live segment covers few event times, and most queries can skip it. */
        REPLAYED,

        /** The messages that a later replay has replaced. No query reads them; see {@link ReplayedMessages}. */
        REPLACED,

        /** The items of HTTP feeds, each reading with its first arrival. */
        FEED,

        /** Further arrivals of the readings of feeds. Past states and levels read them; see {@link FeedArrivals}. */
        FEED_DUPLICATES;

        boolean isReplayed() {
            return this == REPLAYED || this == REPLACED;
        }

        /** Returns whether a table of this kind can have a reading several times, and so has no key. */
        boolean hasDuplicates() {
            return this == FEED_DUPLICATES || this == REPLACED;
        }

        boolean isOfFeed() {
            return this == FEED || this == FEED_DUPLICATES;
        }
    }

    /**
     * Selects the segment of a message.
     *
     * @param day the first day of arrival, in days since 1970 in UTC
     */
    record Key(long day, List<HistoryRule> rules, Kind kind) {

        /** A rule that keeps more days than this has segments of several days, because each table slows the views. */
        private static final int MAX_SEGMENTS = 100;

        private static final long SECONDS_PER_DAY = Duration.ofDays(1).toSeconds();

        static Key of(List<HistoryRule> rules, Instant arrived, Kind kind) {
            int days = 1;
            for (HistoryRule rule : rules) {
                days = Math.max(days, Math.ceilDiv(rule.keepDays(), MAX_SEGMENTS));
            }
            return new Key(arrived.getEpochSecond() / SECONDS_PER_DAY / days * days, rules, kind);
        }

        boolean replayed() {
            return kind.isReplayed();
        }

        /** Returns whether these are positions that a rule selects too. */
        boolean isMixed() {
            return rules.size() > 1 && rules.getLast().topic().equals(Recording.POSITIONS);
        }

        String filters() {
            return rules.stream().map(rule -> rule.topic().value()).sorted().collect(Collectors.joining("\n"));
        }

        /** Returns a text that identifies the segment, and that orders segments by their day. */
        String name() {
            return LocalDate.ofEpochDay(day) + " " + kind.name().toLowerCase(Locale.ROOT)
                    + (replayed() ? " with ids " : " with shapes ") + Sha256.shortHex(filters());
        }
    }

    static List<MessageSegment> all(Sql sql) throws SQLException {
        return where(sql, "true");
    }

    /** Returns the segments that may have readings with these event times, ordered by their earliest event time. */
    static List<MessageSegment> during(Sql sql, TimeRange range) throws SQLException {
        return where(sql, "kind NOT IN ('FEED_DUPLICATES', 'REPLACED') AND " + OVERLAPS, range.from(), range.to());
    }

    /** Returns the segments that may have any arrival of a reading with these event times, including duplicates. */
    static List<MessageSegment> withDuplicatesDuring(Sql sql, TimeRange range) throws SQLException {
        return where(sql, "kind <> 'REPLACED' AND " + OVERLAPS, range.from(), range.to());
    }

    static List<MessageSegment> ofReplacedDuring(Sql sql, TimeRange range) throws SQLException {
        return where(sql, "kind = 'REPLACED' AND " + OVERLAPS, range.from(), range.to());
    }

    /** Returns the segments that a past state reads: those of feeds by their arrivals, and others by event times. */
    static List<MessageSegment> ofStateDuring(Sql sql, TimeRange range) throws SQLException {
        String condition = "CASE WHEN kind IN ('FEED', 'FEED_DUPLICATES') THEN last_arrived >= ? AND first_arrived < ?"
                + " ELSE kind <> 'REPLACED' AND " + OVERLAPS + " END";
        return where(sql, condition, range.from(), range.to(), range.from(), range.to());
    }

    private static List<MessageSegment> where(Sql sql, String condition, Object... values) throws SQLException {
        String columns =
                "id, topic_filters, replayed, kind, has_shapes, first_time, last_time, last_arrived, has_replay_ids";
        return sql.list(
                new Select(columns, "segments").where(condition, values).then("ORDER BY first_time"),
                row -> new MessageSegment(
                        row.getLong(1),
                        row.getString(2).lines().map(TopicFilter::parse).toList(),
                        row.getBoolean(3) && !row.getBoolean(9) ? Kind.REPLAYED : Kind.valueOf(row.getString(4)),
                        row.getBoolean(5),
                        row.getBoolean(9),
                        sql.time(row, 6),
                        sql.time(row, 7),
                        sql.time(row, 8)));
    }

    boolean replayed() {
        return kind.isReplayed();
    }

    boolean isOfFeed() {
        return kind.isOfFeed();
    }

    /** Returns whether the messages were recorded as positions, and a rule that was added later selects them too. */
    boolean isMixed() {
        return filters.size() > 1 && filters.contains(Recording.POSITIONS);
    }

    static String table(long id) {
        return "messages_" + id;
    }

    String table() {
        return table(id);
    }

    /** Returns whether the messages are results of aggregates, which no filter of other messages matches. */
    boolean hasResults() {
        return TrackerTopics.mayMatchPublished(filters.get(0).value());
    }

    /**
     * Returns false if this segment certainly has no duplicate of the message. A live reading cannot have arrived
     * before its time. Without that test, one replayed row that is dated ahead costs a search for each live message.
     */
    boolean mayContain(Change.Message message) {
        boolean isNewer = !message.segment().replayed()
                && MessageTime.isAhead(message.time().toEpochMilli(), lastArrived.toEpochMilli());
        return !isNewer
                && !message.time().isBefore(first)
                && !message.time().isAfter(last)
                && Recording.mayHave(filters.get(0), message.topic())
                && (message.location() != null || !filters.get(0).equals(Recording.POSITIONS));
    }
}
