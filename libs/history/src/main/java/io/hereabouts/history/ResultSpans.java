package io.hereabouts.history;

import com.google.common.collect.Comparators;
import io.hereabouts.history.Change.Message;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The event times for which each replay has given one place results of one aggregate, from the table
 * {@code result_spans}. A result is a sample whose time depends on the speed of its replay, so it names the times of the
 * rows that it stands for, and replaces the results of earlier replays at all of these times. Immutable.
 */
final class ResultSpans {

    /**
     * @param began the arrival of the first result, which orders the replays
     * @param arrived the arrival of the last result
     */
    private record Span(ReplayedTimes times, Instant began, Instant arrived) {

        static Span of(Message result) {
            ReplayedTimes times = Objects.requireNonNullElseGet(
                    result.standsFor(), () -> ReplayedTimes.at(result.time().toEpochMilli()));
            return new Span(times, result.arrived(), result.arrived());
        }

        Span union(Span other) {
            return new Span(
                    times.union(other.times),
                    Comparators.min(began, other.began),
                    Comparators.max(arrived, other.arrived));
        }
    }

    private final Map<Long, Span> byReplay;

    private ResultSpans(Map<Long, Span> byReplay) {
        this.byReplay = byReplay;
    }

    /**
     * Stores the times of results, and returns the spans of their place.
     *
     * @param results at least one, all with the same entity and topic name
     */
    static ResultSpans add(Sql sql, List<Message> results, ReplayStarts starts) throws SQLException {
        String place = results.getFirst().entity();
        String topic = results.getFirst().topic();
        String aggregate = topic.substring(TrackerTopics.AGGREGATES.length()).split("/", 2)[0];
        Map<Long, Span> spans = new HashMap<>();
        Select stored = new Select("replay, times, began, arrived", "result_spans")
                .where("entity = ? AND aggregate = ?", place, aggregate);
        sql.scan(stored, row -> {
            spans.put(
                    row.getLong(1),
                    new Span(ReplayedTimes.parse(row.getString(2)), sql.time(row, 3), sql.time(row, 4)));
            return true;
        });
        Map<Long, Span> added = new HashMap<>();
        results.forEach(each -> added.merge(each.replay(), Span.of(each), Span::union));
        for (Map.Entry<Long, Span> each : added.entrySet()) {
            Span span = each.getValue();
            var extended = new Span(starts.extend(each.getKey(), span.times), span.began, span.arrived);
            each.setValue(spans.merge(each.getKey(), extended, Span::union));
        }
        sql.batch(
                "INSERT INTO result_spans VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT (entity, aggregate, replay)"
                        + " DO UPDATE SET times = excluded.times, began = excluded.began, arrived = excluded.arrived",
                added.entrySet(),
                each -> {
                    Span span = each.getValue();
                    return List.of(place, aggregate, each.getKey(), span.times.toString(), span.began, span.arrived);
                });
        return new ResultSpans(spans);
    }

    static void undo(Sql sql, long replay, Instant undone) throws SQLException {
        sql.update("DELETE FROM result_spans WHERE replay = ? AND began <= ?", replay, undone);
    }

    /** Returns the times from the first to the last one of a replay that has results. */
    TimeRange rangeOf(long replay) {
        ReplayedTimes times = Objects.requireNonNull(byReplay.get(replay)).times;
        return new TimeRange(Instant.ofEpochMilli(times.first()), Instant.ofEpochMilli(times.last() + 1));
    }

    /** Returns whether another replay can have results within the {@linkplain #rangeOf range} of a replay. */
    boolean hasRival(long replay) {
        ReplayedTimes own = Objects.requireNonNull(byReplay.get(replay)).times;
        return byReplay.entrySet().stream()
                .anyMatch(other -> other.getKey() != replay
                        && other.getValue().times.first() <= own.last()
                        && other.getValue().times.last() >= own.first());
    }

    /** Returns whether a later replay covers the time of a result. A result without an id replaces nothing. */
    boolean isReplaced(Message result) {
        Span own = result.replay() == ReplayTable.NO_ID ? null : byReplay.get(result.replay());
        Instant began = own == null ? result.arrived() : own.began;
        return byReplay.entrySet().stream()
                .anyMatch(other -> other.getKey() != ReplayTable.NO_ID
                        && other.getValue().began.isAfter(began)
                        && other.getValue().times.contains(result.time().toEpochMilli()));
    }
}
