package io.hereabouts.history;

import io.hereabouts.schemas.mqtt.ReplayedTimes;
import io.hereabouts.schemas.mqtt.ReplayedTimes.Run;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Extends the times of a place's results to the entities for which their replay has rows shortly before. A fast replay
 * can take a vehicle through a district between two results, so no result names the times of that vehicle. An instance
 * belongs to one transaction. Not thread-safe.
 */
final class ReplayStarts {

    /** If this many entities all have a pause at some time, it counts as a pause of the whole replay. */
    private static final int MAX_PERIODS = 100;

    private final Sql sql;
    private final Map<List<Long>, Long> known = new HashMap<>();

    ReplayStarts(Sql sql) {
        this.sql = sql;
    }

    ReplayedTimes extend(long replay, ReplayedTimes times) throws SQLException {
        List<Run> runs = new ArrayList<>();
        for (Run run : times.runs().toList()) {
            runs.add(new Run(startOfRun(replay, run.first()), run.last()));
        }
        return ReplayedTimes.of(runs.stream());
    }

    /** Goes back from the start of one run to that of the next, until a pause is too long. */
    private long startOfRun(long replay, long time) throws SQLException {
        long start = time;
        for (long earlier; (earlier = earliestShortlyBefore(replay, start)) < start; ) {
            start = earlier;
        }
        return start;
    }

    private long earliestShortlyBefore(long replay, long time) throws SQLException {
        Long earliest = known.get(List.of(replay, time));
        if (earliest == null) {
            // The index finds the periods that begin shortly before, but not those that are under way.
            earliest = earliestAmong(replay, time, "first_time", 1);
            earliest = earliest < time ? earliest : earliestAmong(replay, time, "last_time", MAX_PERIODS);
            known.put(List.of(replay, time), earliest);
        }
        return earliest;
    }

    /** Looks at the first periods that begin before a time, and in which a column is at most one pause before it. */
    private long earliestAmong(long replay, long time, String column, int limit) throws SQLException {
        long from = time - ReplayedTimes.MAX_PAUSE.toMillis();
        Select periods = new Select("first_time, gaps, last_time", "replay_periods")
                .where("replay = ? AND first_time < ?", replay, Instant.ofEpochMilli(time))
                .where(column + " >= ?", Instant.ofEpochMilli(from))
                .then("ORDER BY first_time LIMIT " + limit);
        return sql.list(periods, this::read).stream()
                .flatMap(ReplayedTimes::runs)
                .filter(run -> run.last() >= from)
                .mapToLong(Run::first)
                .reduce(time, Math::min);
    }

    private ReplayedTimes read(ResultSet row) throws SQLException {
        return ReplayedTimes.of(
                sql.time(row, 1).toEpochMilli(),
                ReplayPeriods.gapsOf(row.getString(2)),
                sql.time(row, 3).toEpochMilli());
    }
}
