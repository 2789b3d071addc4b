package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Range;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.hereabouts.history.Change.Event;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.json.JsonMappers;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the replayed {@code enter} and {@code exit} events of an entity agree with its {@link ReplayedVisits}. The
 * tracker does not know the state amid an earlier replay, so its events can be wrong at both ends of a period. Where
 * two visits are joined, their events are hidden. Where a visit is cut, an event with the reason {@code replaced} is
 * added. Not thread-safe.
 */
final class VisitEdges {

    /** The condition for the added events, which is also that of the index {@code edge_events}. */
    static final String IS_ADDED = "reason = 'replaced'";

    /** The beginning or the end of a visit, as its event names it. */
    record Edge(String event, String collection, @Nullable String geofence, Instant time) {}

    /**
     * What is known about an edge of a shown visit.
     *
     * @param replay the replay that has found this part of the visit
     * @param needsEvent whether the edge must get an event if no replay has one
     */
    record Shown(long replay, Instant since, Instant arrived, boolean needsEvent) {}

    private final Set<Edge> found = new HashSet<>();
    private final Map<Edge, Shown> shown = new LinkedHashMap<>();
    private final Function<String, Range<Instant>> scope;

    /** @param scope returns the times for which all visits to a geofence are known to this instance */
    VisitEdges(Function<String, Range<Instant>> scope) {
        this.scope = scope;
    }

    /** Adds an edge of a visit as a replay has found it. */
    void addFound(Edge edge) {
        found.add(edge);
    }

    boolean isFound(Edge edge) {
        return found.contains(edge);
    }

    /** Adds an edge of a visit that the history shows. Call it in the order of each geofence's visits. */
    void addShown(Edge edge, Shown details) {
        shown.put(edge, details);
    }

    boolean has(Edge edge) {
        return found.contains(edge) || shown.containsKey(edge);
    }

    Stream<Instant> times() {
        return Stream.concat(found.stream(), shown.keySet().stream()).map(Edge::time);
    }

    /** Returns whether an event would repeat the beginning of a visit, or end one that goes on. */
    boolean isObsolete(Edge edge) {
        return found.contains(edge) && !shown.containsKey(edge);
    }

    boolean isShownFrom(long replay, Edge edge) {
        Shown details = shown.get(edge);
        return details != null && details.replay == replay;
    }

    /** Adds the events that are missing, and deletes the added events that are no longer needed. */
    void addMissingEvents(Sql sql, String entity, Set<Edge> withEvent) throws SQLException {
        Map<Long, Event> missing = new LinkedHashMap<>();
        shown.forEach((edge, details) -> {
            if (details.needsEvent && !withEvent.contains(edge)) {
                Event event = eventAt(entity, edge, details);
                missing.put(event.hash(), event);
            }
        });
        List<List<Object>> outdated = new ArrayList<>();
        sql.scan(new Select("time, hash, geofence", "events").where("entity = ? AND " + IS_ADDED, entity), row -> {
            Instant time = sql.time(row, 1);
            if (scope.apply(row.getString(3)).contains(time) && missing.remove(row.getLong(2)) == null) {
                outdated.add(List.of(entity, time, row.getLong(2)));
            }
            return true;
        });
        sql.batch("DELETE FROM events WHERE entity = ? AND time = ? AND hash = ?", outdated, key -> key);
        EventTables.insertRows(sql, missing.values());
    }

    private static Event eventAt(String entity, Edge edge, Shown details) {
        String json = JsonMappers.PLAIN
                .createObjectNode()
                .put("event", edge.event)
                .put("entity", entity)
                .put("geofence", edge.geofence)
                .put("collection", edge.collection)
                .put("rule", edge.collection)
                .put("time", Timestamps.format(edge.time.toEpochMilli()))
                .put("since", Timestamps.format(details.since.toEpochMilli()))
                .put("reason", "replaced")
                .put("replayed", true)
                .toString();
        HashCode id = Hashing.murmur3_128().hashString(details.replay + json, UTF_8);
        var event = new RecordedEvent(
                id.toString(),
                edge.event,
                edge.collection,
                entity,
                edge.geofence,
                edge.time,
                details.since,
                /* replayed= */ true,
                /* late= */ false,
                /* distance= */ null,
                "replaced",
                /* payload= */ null);
        return new Event(
                event, id.asLong(), details.arrived, /* until= */ null, /* location= */ null, json, details.replay);
    }
}
