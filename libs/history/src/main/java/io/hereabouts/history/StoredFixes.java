package io.hereabouts.history;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Lists;
import io.hereabouts.history.Change.Message;
import io.hereabouts.schemas.mqtt.Fixes;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the rows that are only a fix, and that the history has already. A parked device repeats its last fix in each
 * message, and only the first arrival is stored. Stateless.
 */
final class RepeatedFixes {

    private static final int FIXES_PER_QUERY = 500;

    private RepeatedFixes() {}

    /** Returns each of these fixes once, unless a stored row has its position at its time. */
    static List<Message> without(Sql sql, List<Message> fixes) throws SQLException {
        Map<List<Object>, Message> unknown = new LinkedHashMap<>();
        fixes.forEach(fix -> unknown.putIfAbsent(identityOf(fix), fix));
        List<Instant> times = Lists.transform(fixes, Message::time);
        var range = new TimeRange(Collections.min(times), endOf(Collections.max(times)));
        for (MessageSegment segment : MessageSegment.during(sql, range)) {
            // A live fix must not depend on a replay, because a past state ignores the replays of a live entity.
            List<Message> candidates = unknown.values().stream()
                    .filter(fix -> fix.segment().replayed() || !segment.replayed())
                    .filter(fix -> !fix.time().isAfter(segment.last())
                            && endOf(fix.time()).isAfter(segment.first()))
                    .toList();
            for (List<Message> some : Lists.partition(candidates, FIXES_PER_QUERY)) {
                for (int index : storedIn(sql, segment, some)) {
                    unknown.remove(identityOf(some.get(index)));
                }
            }
        }
        return List.copyOf(unknown.values());
    }

    private static List<Object> identityOf(Message fix) {
        return List.of(fix.key(), fix.segment().replayed());
    }

    /** The message that follows a client's report has its fix, at the time of that message. */
    private static Instant endOf(Instant time) {
        return time.plusMillis(Fixes.ONE_FIX_MILLIS);
    }

    private static List<Integer> storedIn(Sql sql, MessageSegment segment, List<Message> fixes) throws SQLException {
        List<Object> values = new ArrayList<>();
        for (int i = 0; i < fixes.size(); i++) {
            Message fix = fixes.get(i);
            var at = requireNonNull(fix.location());
            Collections.addAll(values, i, fix.entity(), fix.time(), endOf(fix.time()), at.lon(), at.lat());
        }
        String listed = "(WITH listed (number, listed_id, listed_from, listed_to, listed_lon, listed_lat) AS ("
                + Sql.rows(fixes.size(), 6) + ") SELECT * FROM listed) found";
        Select stored = new Select("number", listed, values)
                .where("(SELECT 1 FROM " + segment.table() + " WHERE entity = listed_id AND time >= listed_from"
                        + " AND time < listed_to AND lon = listed_lon AND lat = listed_lat LIMIT 1) IS NOT NULL");
        return sql.list(stored, row -> row.getInt(1));
    }
}
