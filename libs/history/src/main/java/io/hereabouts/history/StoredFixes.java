package io.hereabouts.history;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.hereabouts.history.Change.Message;
import io.hereabouts.schemas.mqtt.Fixes;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Compares the fixes of a batch with those that the history has already. Stateless. */
final class StoredFixes {

    private static final int FIXES_PER_QUERY = 500;

    /** The condition for a row of the same record, or of a duplicate of it. */
    private static final String SAME_READING = "time = listed_from AND hash = listed_hash";

    /** The condition for the same fix in another record. A record that is read again for a new rule is stored anew. */
    private static final String SAME_FIX = "time >= listed_from AND time < listed_to AND lon = listed_lon"
            + " AND lat = listed_lat AND kafka_offset <> listed_offset";

    private StoredFixes() {}

    /**
     * Decides whether the positions that are read again for a new rule are also kept as {@link Recording#POSITIONS}.
     * They are if they are stored as such, so that the new rule neither shortens their time, nor extends the time of
     * another rule's positions.
     */
    static List<Message> withKeepOfPositions(Sql sql, List<Message> messages) throws SQLException {
        List<Message> mixed =
                messages.stream().filter(each -> each.segment().isMixed()).toList();
        if (mixed.isEmpty()) {
            return messages;
        }
        Set<Message> stored =
                find(sql, mixed, segment -> segment.filters().contains(Recording.POSITIONS), SAME_READING);
        return messages.stream()
                .map(each -> each.segment().isMixed() && !stored.contains(each) ? withoutPositions(each) : each)
                .toList();
    }

    private static Message withoutPositions(Message mixed) {
        MessageSegment.Key key = mixed.segment();
        return mixed.withSegment(
                MessageSegment.Key.of(key.rules().subList(0, key.rules().size() - 1), mixed.arrived(), key.kind()));
    }

    /**
     * Returns each of these rows that are only a fix once, unless a stored row has its position at its time. A parked
     * device repeats its last fix in each message, and only the first arrival is stored.
     */
    static List<Message> withoutRepeated(Sql sql, List<Message> fixes) throws SQLException {
        Map<List<Object>, Message> distinct = new LinkedHashMap<>();
        fixes.forEach(
                fix -> distinct.putIfAbsent(List.of(fix.key(), fix.segment().replayed()), fix));
        Set<Message> stored = find(sql, List.copyOf(distinct.values()), _ -> true, SAME_FIX);
        return distinct.values().stream().filter(fix -> !stored.contains(fix)).toList();
    }

    /** Returns the fixes for which one of the searched segments has a row that meets the condition. */
    private static Set<Message> find(
            Sql sql, List<Message> fixes, Predicate<MessageSegment> isSearched, String condition) throws SQLException {
        Set<Message> found = Sets.newIdentityHashSet();
        List<Instant> times = Lists.transform(fixes, Message::time);
        var range = new TimeRange(Collections.min(times), endOf(Collections.max(times)));
        for (MessageSegment segment : MessageSegment.during(sql, range)) {
            if (!isSearched.test(segment)) {
                continue;
            }
            // A live fix must not depend on a replay, because a past state ignores the replays of a live entity.
            List<Message> candidates = fixes.stream()
                    .filter(fix -> fix.segment().replayed() || !segment.replayed())
                    .filter(fix -> !fix.time().isAfter(segment.last())
                            && endOf(fix.time()).isAfter(segment.first())
                            && !found.contains(fix))
                    .toList();
            for (List<Message> some : Lists.partition(candidates, FIXES_PER_QUERY)) {
                found.addAll(storedIn(sql, segment, some, condition));
            }
        }
        return found;
    }

    /** The message that follows a client's report has its fix, at the time of that message. */
    private static Instant endOf(Instant time) {
        return time.plusMillis(Fixes.ONE_FIX_MILLIS);
    }

    private static Collection<Message> storedIn(Sql sql, MessageSegment segment, List<Message> fixes, String condition)
            throws SQLException {
        List<Object> values = new ArrayList<>();
        for (int i = 0; i < fixes.size(); i++) {
            Message fix = fixes.get(i);
            var at = requireNonNull(fix.location());
            Collections.addAll(
                    values,
                    i,
                    fix.entity(),
                    fix.time(),
                    endOf(fix.time()),
                    at.lon(),
                    at.lat(),
                    fix.hash(),
                    fix.offset());
        }
        String listed = "(WITH listed (number, listed_id, listed_from, listed_to, listed_lon, listed_lat, listed_hash,"
                + " listed_offset) AS (" + Sql.rows(fixes.size(), 8) + ") SELECT * FROM listed) found";
        Select stored = new Select("number", listed, values)
                .where("(SELECT 1 FROM " + segment.table() + " WHERE entity = listed_id AND " + condition
                        + " LIMIT 1) IS NOT NULL");
        return sql.list(stored, row -> fixes.get(row.getInt(1)));
    }
}
