package io.hereabouts.history;

import io.hereabouts.schemas.mqtt.ReplayedTimes;
import io.hereabouts.schemas.mqtt.ReplayedTimes.Run;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Extends the times of a place's results to the entities that their replay has begun with shortly before. A fast replay
 * can take a vehicle through a district between two results, so no result names the times of that vehicle. An instance
 * belongs to one transaction. Not thread-safe.
 */
final class ReplayStarts {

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

    /** Goes back from one start of a period to the next, until a pause is too long. */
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
            Instant end = Instant.ofEpochMilli(time);
            Select first = new Select("first_time", "replay_periods")
                    .where("replay = ? AND first_time >= ?", replay, end.minus(ReplayedTimes.MAX_PAUSE))
                    .where("first_time < ?", end)
                    .then("ORDER BY first_time LIMIT 1");
            earliest = sql.list(first, row -> sql.time(row, 1)).stream()
                    .findAny()
                    .orElse(end)
                    .toEpochMilli();
            known.put(List.of(replay, time), earliest);
        }
        return earliest;
    }
}
