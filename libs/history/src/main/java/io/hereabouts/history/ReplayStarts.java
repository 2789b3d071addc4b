package io.hereabouts.history;

import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tells where replays begin, over all their entities. The first result of an aggregate comes seconds after the first
 * row, which can be days of event time. An instance belongs to one transaction. Not thread-safe.
 */
final class ReplayStarts {

    /**
     * The start of a replay.
     *
     * @param first its earliest event time
     * @param began when Kafka stored its first message
     */
    record Start(Instant first, Instant began) {}

    private final Sql sql;
    private final Map<Long, Optional<Start>> known = new HashMap<>();

    ReplayStarts(Sql sql) {
        this.sql = sql;
    }

    /** Returns null if no period of the replay has been recorded. */
    @Nullable
    Start of(long replay) throws SQLException {
        Optional<Start> start = known.get(replay);
        if (start == null) {
            Select select = new Select("min(first_time), min(began)", "replay_periods")
                    .where("replay = ?", replay)
                    .then("GROUP BY replay");
            start = sql.list(select, row -> new Start(sql.time(row, 1), sql.time(row, 2))).stream()
                    .findAny();
            known.put(replay, start);
        }
        return start.orElse(null);
    }

    /** Returns the earlier of an event time and the start of a replay. */
    Instant atMost(long replay, Instant time) throws SQLException {
        Start start = of(replay);
        return start == null || start.first.isAfter(time) ? time : start.first;
    }
}
