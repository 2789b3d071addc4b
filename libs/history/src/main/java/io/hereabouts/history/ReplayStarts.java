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
            Instant first = minimum("first_time", replay);
            Instant began = minimum("began", replay);
            start = first == null || began == null ? Optional.empty() : Optional.of(new Start(first, began));
            known.put(replay, start);
        }
        return start.orElse(null);
    }

    /** SQLite finds a minimum in an index only if the query asks for nothing else. */
    private @Nullable Instant minimum(String column, long replay) throws SQLException {
        Select select = new Select("min(" + column + ")", "replay_periods").where("replay = ?", replay);
        return sql.list(select, row -> Optional.ofNullable(sql.optionalTime(row, 1)))
                .getFirst()
                .orElse(null);
    }

    /** Returns the earlier of an event time and the start of a replay. */
    Instant atMost(long replay, Instant time) throws SQLException {
        Start start = of(replay);
        return start == null || start.first.isAfter(time) ? time : start.first;
    }
}
