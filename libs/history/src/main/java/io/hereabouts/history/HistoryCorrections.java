package io.hereabouts.history;

import io.hereabouts.history.Change.Correction;
import io.hereabouts.history.Change.Erasure;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.schemas.kafka.TaskHeader;
import io.hereabouts.schemas.mqtt.CorrectionRequest;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the replays, and tells how far the recorders have carried out a {@link CorrectionRequest}. Each method blocks,
 * and throws a {@link HistoryException} if the database is unavailable. Thread-safe.
 */
public final class HistoryCorrections {

    /**
     * A replay, as far as the trackers have evaluated it.
     *
     * @param began when Kafka stored its first message
     * @param first its earliest event time
     * @param last its latest event time
     */
    public record ListedReplay(String id, Instant began, Instant first, Instant last, long entities, long messages) {}

    private final HistoryDatabase database;

    HistoryCorrections(HistoryDatabase database) {
        this.database = database;
    }

    /**
     * Returns the replays that have not been undone, the newest first, as if only some entities had been replayed.
     *
     * @param id selects one replay; null for all
     */
    public List<ListedReplay> replays(EntityScope readable, @Nullable String id, int limit) throws HistoryException {
        Select replays = new Select(
                        "replay_id, min(began), min(first_time), max(last_time), count(nullif(messages, 0)),"
                                + " sum(messages)",
                        "replay_periods")
                .about(readable)
                .whereGiven("replay = ?", id == null ? null : ReplayTable.keyOf(id))
                .then("GROUP BY replay_id ORDER BY 2 DESC, 1 LIMIT " + limit);
        return database.read(sql -> sql.list(
                replays,
                row -> new ListedReplay(
                        row.getString(1),
                        sql.time(row, 2),
                        sql.time(row, 3),
                        sql.time(row, 4),
                        row.getLong(5),
                        row.getLong(6))));
    }

    /** Returns whether the history has messages of a replay, which the trackers may have skipped. */
    public boolean hasRecorded(String replay) throws HistoryException {
        Select recorded = new Select("count(*)", "replays")
                .where("replay = ? AND (undone IS NULL OR last_arrived > undone)", ReplayTable.keyOf(replay));
        return database.read(sql -> sql.number(recorded)) > 0;
    }

    /** Returns whether a request has passed through all partitions, and all of its rows are deleted. */
    public boolean isDone(String request) throws HistoryException {
        Select complete = new Select("in_events", "corrections")
                .where("request = ?", request)
                .then("GROUP BY in_events HAVING count(*) = max(partitions)");
        return database.read(sql -> {
            List<Boolean> passed = sql.list(complete, row -> row.getBoolean(1));
            boolean recordsMessages =
                    Recording.all(sql).stream().anyMatch(each -> !each.isEvents() && each.rule() != null);
            return passed.contains(true)
                    && (passed.contains(false) || !recordsMessages)
                    && sql.number(new Select("count(*)", "replays").where("is_pending")) == 0
                    && sql.number(new Select("count(*)", "erasures").where("is_pending")) == 0;
        });
    }

    /** Carries out a request in one partition. The recorder deletes its messages in the background. */
    static void apply(Sql sql, Correction change) throws SQLException {
        CorrectionRequest request = change.request();
        TaskHeader task = change.partition();
        if (request.replay() == null) {
            Erasures.apply(sql, erasuresOf(change));
        } else {
            long replay = ReplayTable.keyOf(request.replay());
            if (change.inEvents()) {
                ReplayedEvents.undo(sql, replay, task);
            }
            ReplayTable.markUndone(sql, replay, change.requested());
        }
        sql.update(
                "INSERT INTO corrections VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
                request.id(),
                change.inEvents(),
                task.partition(),
                task.partitions(),
                change.arrived());
    }

    private static List<Erasure> erasuresOf(Correction change) {
        CorrectionRequest request = change.request();
        var range = new TimeRange(Instant.ofEpochMilli(request.from()), Instant.ofEpochMilli(request.to()));
        TaskHeader task = change.inEvents() ? change.partition() : null;
        List<Erasure> erasures = new ArrayList<>();
        if (request.prefix() != null) {
            erasures.add(new Erasure(request.prefix(), true, range, change.requested(), change.arrived(), task));
        }
        request.entities().stream()
                .filter(change.partition()::tracks)
                .forEach(id -> erasures.add(new Erasure(id, false, range, change.requested(), change.arrived(), task)));
        return erasures;
    }
}
