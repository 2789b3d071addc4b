package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Range;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.hereabouts.history.Change.Event;
import io.hereabouts.history.StoredEvent.Edge;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.json.JsonMappers;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Keeps the events with the reason {@code replaced}. The history adds them where the period of a replay begins or ends
 * a visit or an alarm, and no replay has found an event. Stateless.
 */
final class AddedEvents {

    /** The condition for these events, which is also that of the index {@code edge_events}. */
    static final String IS_ADDED = "reason = 'replaced'";

    /** @param replay the replay with which the event is undone */
    record Added(Edge edge, long replay, Instant since, Instant arrived) {}

    private AddedEvents() {}

    /** Stores the wanted events of an entity, and deletes the other added events that are selected within some times. */
    static void replace(Sql sql, String entity, Range<Instant> times, Predicate<Edge> isSelected, List<Added> wanted)
            throws SQLException {
        Map<Long, Event> missing = new LinkedHashMap<>();
        wanted.stream().map(each -> eventOf(entity, each)).forEach(event -> missing.put(event.hash(), event));
        List<List<Object>> outdated = new ArrayList<>();
        Select stored = new Select("event, rule, geofence, time, hash", "events")
                .where("entity = ? AND " + IS_ADDED, entity)
                .where("time >= ? AND time <= ?", times.lowerEndpoint(), times.upperEndpoint());
        sql.scan(stored, row -> {
            var edge = new Edge(row.getString(1), row.getString(2), row.getString(3), sql.time(row, 4));
            if (isSelected.test(edge) && missing.remove(row.getLong(5)) == null) {
                outdated.add(List.of(entity, edge.time(), row.getLong(5)));
            }
            return true;
        });
        sql.batch("DELETE FROM events WHERE entity = ? AND time = ? AND hash = ?", outdated, key -> key);
        EventTables.insertRows(sql, missing.values());
    }

    static boolean hasAlarmDuring(Sql sql, String entity, Range<Instant> times) throws SQLException {
        Select added = new Select("1", "events")
                .where("entity = ? AND " + IS_ADDED + " AND " + ReplayedAlarms.IS_OF_ALARM, entity)
                .where("time >= ? AND time <= ?", times.lowerEndpoint(), times.upperEndpoint());
        return !sql.list(added.then("LIMIT 1"), _ -> true).isEmpty();
    }

    private static Event eventOf(String entity, Added added) {
        Edge edge = added.edge;
        ObjectNode members =
                JsonMappers.PLAIN.createObjectNode().put("event", edge.event()).put("entity", entity);
        if (edge.geofence() != null) {
            members.put("geofence", edge.geofence());
        }
        if (!ReplayedAlarms.isOfAlarm(edge.event())) {
            members.put("collection", edge.rule());
        }
        String json = members.put("rule", edge.rule())
                .put("time", Timestamps.format(edge.time().toEpochMilli()))
                .put("since", Timestamps.format(added.since.toEpochMilli()))
                .put("reason", "replaced")
                .put("replayed", true)
                .toString();
        HashCode id = Hashing.murmur3_128().hashString(added.replay + json, UTF_8);
        var event = new RecordedEvent(
                id.toString(),
                edge.event(),
                edge.rule(),
                entity,
                edge.geofence(),
                edge.time(),
                added.since,
                /* replayed= */ true,
                /* late= */ false,
                /* distance= */ null,
                "replaced",
                /* payload= */ null);
        return new Event(
                event, id.asLong(), added.arrived, /* until= */ null, /* location= */ null, json, added.replay);
    }
}
