package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.model.topic.TopicFilter;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Enforces {@code history.max-bytes} by deleting the oldest rows of the largest recording, so that a flood on one topic
 * filter does not displace the history of the others. Events, visits and removals count as one recording. Positions
 * give way first while they take more than a tenth of the limit, because nobody has asked for them.
 *
 * <p>The database measures the size of a segment; see {@link Dialect#load}. The size of events is estimated when they
 * are written, because they are deleted row by row, and a table in PostgreSQL does not shrink then. Stateless.
 */
final class SizeLimit {
    /** A segment is closed at this fraction of the limit, so that dropping it deletes only a part of a busy day. */
    private static final int SEGMENTS = 20;

    /** The positions that no rule selects displace other history only up to this fraction of the limit. */
    private static final int POSITIONS_SHARE = 10;

    /** The bytes of a removal's other columns, its row header and its two index entries. */
    private static final int REMOVAL_OVERHEAD = 110;

    /** The bytes of an event's other columns, its visit and their index entries. */
    private static final int EVENT_OVERHEAD = 600;

    /** The recording of a segment in SQL. A mixed segment counts for its rules, because these have asked for it. */
    private static final String RECORDING =
            "replace(replace(topic_filters, '%1$s\n', ''), '\n%1$s', '')".formatted(Recording.POSITIONS.value());

    private SizeLimit() {}

    private static long bytesOf(@Nullable String text) {
        return text == null ? 0 : text.getBytes(UTF_8).length;
    }

    static long bytesOf(Change.Event event) {
        return EVENT_OVERHEAD + bytesOf(event.json()) + bytesOf(event.details().payload());
    }

    static long bytesOf(Change.Removal removal) {
        return REMOVAL_OVERHEAD + 2 * bytesOf(removal.entities().text());
    }

    /** Adds rows to the size of the recording of events. */
    static <T> void countWithEvents(Sql sql, List<T> rows, Function<T, Instant> arrival, ToLongFunction<T> bytes)
            throws SQLException {
        Map<Instant, Long> byHour = new TreeMap<>();
        rows.forEach(row ->
                byHour.merge(arrival.apply(row).truncatedTo(ChronoUnit.HOURS), bytes.applyAsLong(row), Long::sum));
        sql.batch(
                "INSERT INTO event_sizes VALUES (?, ?)"
                        + " ON CONFLICT (arrived) DO UPDATE SET bytes = event_sizes.bytes + excluded.bytes",
                byHour.entrySet(),
                hour -> List.of(hour.getKey(), hour.getValue()));
    }

    /** Renames the large segments, so that recorders no longer find them and create new ones. */
    static void closeLargeSegments(Sql sql, long maxBytes) throws SQLException {
        sql.update(
                "UPDATE segments SET name = name || ' closed ' || id WHERE bytes > ? AND name NOT LIKE '% closed %'",
                maxBytes / SEGMENTS);
    }

    /** Deletes one segment or some events. Returns false, and deletes nothing, if the history is within the limit. */
    static boolean deleteSome(Sql sql, long maxBytes) throws SQLException {
        // The candidates are read before the sizes. Otherwise two recorders could each delete for the same excess.
        List<Long> largest = oldestSegment(
                sql,
                "%1$s = (SELECT %1$s FROM segments GROUP BY 1 ORDER BY sum(bytes) DESC LIMIT 1)".formatted(RECORDING));
        List<Long> positions = oldestSegment(sql, "topic_filters = ?", Recording.POSITIONS.value());
        List<Instant> hours = sql.list(
                new Select("arrived", "event_sizes").then("ORDER BY arrived LIMIT 1"), row -> sql.time(row, 1));
        LongSummaryStatistics messages = new LongSummaryStatistics();
        sql.list(new Select("sum(bytes)", "segments").then("GROUP BY " + RECORDING), row -> row.getLong(1))
                .forEach(messages::accept);
        long events = sql.number(new Select("sum(bytes)", "event_sizes"));
        if (messages.getSum() + events <= maxBytes) {
            return false;
        }
        Select ofPositions =
                new Select("sum(bytes)", "segments").where("topic_filters = ?", Recording.POSITIONS.value());
        boolean hasManyPositions = sql.number(ofPositions) > maxBytes / POSITIONS_SHARE;
        if (!hasManyPositions && events > messages.getMax() && !hours.isEmpty()) {
            Instant end = hours.get(0).plus(1, ChronoUnit.HOURS);
            Recording.markDeleted(sql, List.of(Recording.EVENTS), end);
            if (!Removals.deleteEarly(sql, end)) {
                EventTables.deleteSome(sql, hours.get(0), end);
            }
            return true;
        }
        List<Long> segments = hasManyPositions ? positions : largest;
        for (MessageSegment segment : MessageSegment.all(sql)) {
            if (segments.contains(segment.id())) {
                MessageTables.drop(sql, segment);
                List<TopicFilter> filters = new ArrayList<>(segment.filters());
                if (segment.isMixed()) {
                    // The positions on other topics remain.
                    filters.remove(Recording.POSITIONS);
                    Recording.clearPositionsBefore(sql, filters);
                }
                Recording.markDeleted(sql, filters, segment.lastArrived().plusMillis(1));
            }
        }
        return true;
    }

    /** Returns the id of the oldest segment that meets a condition, or no id. */
    private static List<Long> oldestSegment(Sql sql, String condition, Object... values) throws SQLException {
        return sql.list(
                new Select("id", "segments")
                        .where("bytes > 0 AND " + condition, values)
                        .then("ORDER BY last_arrived, id LIMIT 1"),
                row -> row.getLong(1));
    }
}
