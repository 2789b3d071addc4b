package io.hereabouts.history;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Lists;
import com.google.common.collect.Range;
import io.hereabouts.history.Change.Event;
import io.hereabouts.history.Change.Period;
import io.hereabouts.history.VisitEdges.Edge;
import io.hereabouts.schemas.kafka.TaskHeader;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Decides which replayed events the history shows: those that do not lie in the period of a later replay of their
 * entity. The others are kept in {@code replaced_events}, and come back if that replay is undone. The
 * {@link ReplayedVisits} follow the same periods. A batch looks only at the times that it changes. Stateless.
 */
final class ReplayedEvents {

    private static final int ENTITIES_PER_QUERY = 500;
    private static final int TIMES_PER_QUERY = 500;

    private static final String COLUMNS = "entity, time, hash, publication_id, event, rule, geofence, since, lon, lat,"
            + " distance, reason, replayed, late, arrived, excerpt, payload, replay";

    private static final Range<Instant> ALL_TIMES = Range.closed(TimeRange.ALL.from(), TimeRange.ALL.to());

    /** A replayed event of the tracker, which is either in {@code events} or in {@code replaced_events}. */
    private record Stored(long hash, long replay, Edge edge, boolean isShown) {}

    private ReplayedEvents() {}

    /** Stores periods and events, which must be in order for each entity. */
    static void apply(Sql sql, List<Change> changes) throws SQLException {
        Map<List<Object>, Period> periods = new LinkedHashMap<>();
        List<Event> events = new ArrayList<>();
        Map<String, Long> replays = new HashMap<>();
        Map<String, Range<Instant>> changed = new TreeMap<>();
        for (Change change : changes) {
            if (change instanceof Period period) {
                periods.put(ReplayPeriods.keyOf(period), period);
                replays.put(period.entity(), ReplayTable.keyOf(period.details().replay()));
            } else if (change instanceof Event event) {
                events.add(event);
                RecordedEvent details = event.details();
                if (details.replayed()) {
                    replays.put(details.entity(), event.replay());
                    changed.merge(details.entity(), Range.singleton(details.time()), Range::span);
                }
            }
        }
        ReplayPeriods.store(sql, periods.values()).forEach((id, times) -> changed.merge(id, times, Range::span));
        if (!events.isEmpty()) {
            EventTables.insert(sql, events);
        }
        for (var some : Lists.partition(List.copyOf(changed.entrySet()), ENTITIES_PER_QUERY)) {
            for (var each : withOverlaps(sql, some, replays)) {
                reconcile(sql, each.getKey(), each.getValue());
            }
        }
    }

    /**
     * Returns the entities that have events or visits at their changed times, which more than one replay concerns.
     *
     * @param replays any one of the replays that have changed each entity
     */
    private static List<Map.Entry<String, Range<Instant>>> withOverlaps(
            Sql sql, List<Map.Entry<String, Range<Instant>>> changed, Map<String, Long> replays) throws SQLException {
        List<Object> values = new ArrayList<>();
        for (int index = 0; index < changed.size(); index++) {
            String entity = changed.get(index).getKey();
            Range<Instant> times = changed.get(index).getValue();
            long replay = requireNonNull(replays.get(entity));
            Collections.addAll(values, index, entity, replay, times.lowerEndpoint(), times.upperEndpoint());
        }
        String listed = "(WITH listed (number, listed_id, listed_replay, listed_from, listed_to) AS ("
                + Sql.rows(changed.size(), 5) + ") SELECT * FROM listed) found";
        String ofOther = "(replay <> listed_replay OR EXISTS (SELECT 1 FROM replay_periods p"
                + " WHERE p.entity = listed_id AND p.replay <> listed_replay AND p.last_time >= listed_from))";
        String continuesOther = "entered < (SELECT first_time FROM replay_periods p"
                + " WHERE p.entity = listed_id AND p.replay = listed_replay)";
        String event = "replayed AND time >= listed_from AND time <= listed_to";
        String visit = ReplayedVisits.END + " >= listed_from AND entered <= listed_to";
        String overlaps = String.join(
                " OR ",
                hasRow("replaced_events", event),
                hasRow("events", event + " AND " + ofOther),
                hasRow("replayed_visits", visit + " AND (" + ofOther + " OR " + continuesOther + ")"));
        return sql.list(new Select("number", listed, values).where(overlaps), row -> changed.get(row.getInt(1)));
    }

    private static String hasRow(String table, String condition) {
        return "(SELECT 1 FROM " + table + " WHERE entity = listed_id AND " + condition + " LIMIT 1) IS NOT NULL";
    }

    /** Deletes the events and visits of a replay for the entities of one task, and restores what they replaced. */
    static void undo(Sql sql, long replay, TaskHeader task) throws SQLException {
        sql.dialect().allowLongStatements(sql);
        List<String> entities = sql
                .list(new Select("entity", "replay_periods").where("replay = ?", replay), row -> row.getString(1))
                .stream()
                .filter(task::tracks)
                .toList();
        for (String table : List.of("events", "replaced_events", "replayed_visits", "replay_periods")) {
            sql.batch("DELETE FROM " + table + " WHERE entity = ? AND replay = ?", entities, id -> List.of(id, replay));
        }
        for (List<String> some : Lists.partition(entities, ENTITIES_PER_QUERY)) {
            String isListed = "entity IN " + Sql.placeholders(some.size());
            sql.update("DELETE FROM visits WHERE replayed AND " + isListed, some.toArray());
            Set<String> withRest = new TreeSet<>();
            for (String table : List.of("replaced_events", "replayed_visits")) {
                withRest.addAll(sql.list(
                        new Select("DISTINCT entity", table).where(isListed, some.toArray()), row -> row.getString(1)));
            }
            for (String entity : withRest) {
                reconcile(sql, entity, ALL_TIMES);
            }
        }
    }

    /** Makes the replayed events and visits of an entity agree with its periods, after a change at some times. */
    private static void reconcile(Sql sql, String entity, Range<Instant> changed) throws SQLException {
        ReplayPeriods periods = ReplayPeriods.of(sql, entity);
        VisitEdges edges = ReplayedVisits.reconcile(sql, entity, periods, changed);
        List<Stored> events =
                read(sql, entity, "time >= ? AND time <= ?", changed.lowerEndpoint(), changed.upperEndpoint());
        List<Instant> beyond =
                edges.times().filter(time -> !changed.contains(time)).distinct().toList();
        for (List<Instant> some : Lists.partition(beyond, TIMES_PER_QUERY)) {
            read(sql, entity, "time IN " + Sql.placeholders(some.size()), some.toArray()).stream()
                    .filter(event -> edges.has(event.edge))
                    .forEach(events::add);
        }
        Set<Stored> wanted = new HashSet<>();
        Set<Edge> withEvent = new HashSet<>();
        for (Stored event : events) {
            Edge edge = event.edge;
            if (!periods.isReplaced(event.replay, edge.time(), edge.event(), edge.collection())
                    && !edges.isObsolete(edge)) {
                wanted.add(event);
                withEvent.add(edge);
            }
        }
        // An event exactly at the beginning or end of a later period stays if that replay could not know it.
        for (Stored event : events) {
            if (edges.isShownFrom(event.replay, event.edge) && withEvent.add(event.edge)) {
                wanted.add(event);
            }
        }
        move(
                sql,
                entity,
                "events",
                "replaced_events",
                events.stream().filter(each -> each.isShown && !wanted.contains(each)));
        move(
                sql,
                entity,
                "replaced_events",
                "events",
                events.stream().filter(each -> !each.isShown && wanted.contains(each)));
        edges.addMissingEvents(sql, entity, withEvent);
    }

    private static List<Stored> read(Sql sql, String entity, String times, Object... values) throws SQLException {
        List<Stored> events = new ArrayList<>();
        for (String table : List.of("events", "replaced_events")) {
            events.addAll(sql.list(
                    new Select("hash, replay, event, rule, geofence, time", table)
                            .where("entity = ? AND replayed AND (" + VisitEdges.IS_ADDED + ") IS NOT TRUE", entity)
                            .where(times, values),
                    row -> new Stored(
                            row.getLong(1),
                            row.getLong(2),
                            new Edge(row.getString(3), row.getString(4), row.getString(5), sql.time(row, 6)),
                            table.equals("events"))));
        }
        return events;
    }

    private static void move(Sql sql, String entity, String from, String to, Stream<Stored> events)
            throws SQLException {
        List<List<?>> keys = events.<List<?>>map(each -> List.of(entity, each.edge.time(), each.hash))
                .toList();
        String row = " FROM " + from + " WHERE entity = ? AND time = ? AND hash = ?";
        sql.batch(
                "INSERT INTO " + to + " (" + COLUMNS + ") SELECT " + COLUMNS + row + " ON CONFLICT DO NOTHING",
                keys,
                key -> key);
        sql.batch("DELETE" + row, keys, key -> key);
    }
}
