package io.hereabouts.history;

import com.google.common.collect.Comparators;
import io.hereabouts.history.Change.Message;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The event times for which each replay has given one place results of one aggregate. A result is a sample whose time
 * depends on the speed of its replay, so a replay replaces all earlier results from its own start to its last result.
 * Immutable.
 */
final class ResultSpans {

    /**
     * The times of a replay. Both ends are inclusive.
     *
     * @param began the time of its first arrival, which orders the replays
     */
    record Span(Instant first, Instant last, Instant began) {

        static Span of(Message result) {
            return new Span(result.time(), result.time(), result.arrived());
        }

        Span union(Span other) {
            return new Span(
                    Comparators.min(first, other.first),
                    Comparators.max(last, other.last),
                    Comparators.min(began, other.began));
        }
    }

    private final Map<Long, Span> byReplay;

    private ResultSpans(Map<Long, Span> byReplay) {
        this.byReplay = byReplay;
    }

    /**
     * Reads the spans that reach beyond a time, as they are with some new results.
     *
     * @param added results with the same entity and topic name; at least one
     */
    static ResultSpans with(
            Sql sql, List<Message> added, List<MessageSegment> segments, Instant from, ReplayStarts starts)
            throws SQLException {
        Map<Long, Span> spans = new HashMap<>();
        added.forEach(each -> spans.merge(each.replay(), Span.of(each), Span::union));
        Message any = added.getFirst();
        for (MessageSegment segment : segments) {
            if (segment.hasReplayIds()) {
                Select stored = new Select("replay, min(time), max(time), min(arrived)", segment.table())
                        .where("entity = ? AND time >= ? AND topic = ?", any.entity(), from, any.topic());
                sql.scan(stored.then("GROUP BY replay"), row -> {
                    var span = new Span(sql.time(row, 2), sql.time(row, 3), sql.time(row, 4));
                    spans.merge(row.getLong(1), span, Span::union);
                    return true;
                });
            }
        }
        spans.remove(ReplayTable.NO_ID);
        for (Map.Entry<Long, Span> each : spans.entrySet()) {
            Span span = each.getValue();
            ReplayStarts.Start start = starts.of(each.getKey());
            if (start != null) {
                each.setValue(span.union(new Span(start.first(), span.last, start.began())));
            }
        }
        return new ResultSpans(spans);
    }

    /** Returns whether a later replay covers the time of a result. A result without an id replaces nothing. */
    boolean isReplaced(Message result) {
        Instant began = byReplay.getOrDefault(result.replay(), Span.of(result)).began;
        return byReplay.values().stream()
                .anyMatch(span -> span.began.isAfter(began)
                        && !result.time().isBefore(span.first)
                        && !result.time().isAfter(span.last));
    }
}
