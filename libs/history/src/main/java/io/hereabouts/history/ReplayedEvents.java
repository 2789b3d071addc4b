package io.hereabouts.history;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.Range;
import com.google.common.collect.SetMultimap;
import io.hereabouts.history.Change.Event;
import io.hereabouts.history.Change.Period;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.TaskHeader;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides which replayed events the history shows: those that do not lie in the period of a later replay of their
 * entity. The others are kept in {@code replaced_events}, and come back if that replay is undone. The
 * {@link ReplayedVisits} follow the same periods, and {@link VisitEdges} and {@link ReplayedAlarms} correct the events
 * at their ends. A batch looks only at the times that it changes. Stateless.
 */
final class ReplayedEvents {

    private static final int ENTITIES_PER_QUERY = 500;

    private static final String COLUMNS = "entity, time, hash, publication_id, event, rule, geofence, since, lon, lat,"
            + " distance, reason, replayed, late, arrived, excerpt, payload, replay";

    private static final Range<Instant> ALL_TIMES = Range.closed(TimeRange.ALL.from(), TimeRange.ALL.to());

    private ReplayedEvents() {}

    /** Stores periods and events, which must be in order for each entity. */
    static void apply(Sql sql, List<Change> changes) throws SQLException {
        Map<List<Object>, Period> periods = new LinkedHashMap<>();
        List<Event> events = new ArrayList<>();
        SetMultimap<String, Long> replays = HashMultimap.create();
        Map<String, Range<Instant>> changed = new TreeMap<>();
        for (Change change : withoutEnded(sql, changes)) {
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
        store(sql, periods.values(), changed);
        if (!events.isEmpty()) {
            EventTables.insert(sql, events);
        }
        for (var some : Lists.partition(List.copyOf(changed.entrySet()), ENTITIES_PER_QUERY)) {
            for (var each : withOverlaps(sql, some, replays)) {
                reconcile(sql, each.getKey(), replays.get(each.getKey()), each.getValue());
            }
        }
    }

    /** Leaves out the periods and events that the results of a replay cause after its undo. */
    private static List<Change> withoutEnded(Sql sql, List<Change> changes) throws SQLException {
        if (changes.stream().allMatch(each -> replayOf(each) == ReplayTable.NO_ID)) {
            return changes;
        }
        Set<Long> ended = ReplayTable.ended(sql);
        changes.stream()
                .filter(each ->
                        each instanceof Period period && period.details().messages() > 0)
                .map(ReplayedEvents::replayOf)
                .forEach(ended::remove);
        return changes.stream().filter(each -> !ended.contains(replayOf(each))).toList();
    }

    private static long replayOf(Change change) {
        return change instanceof Period period
                ? ReplayTable.keyOf(period.details().replay())
                : ((Event) change).replay();
    }

    /**
     * Stores periods, and adds their new times to the changed ones. The period of a place that only has results is
     * extended like its {@link ResultSpans}.
     */
    private static void store(Sql sql, Collection<Period> periods, Map<String, Range<Instant>> changed)
            throws SQLException {
        List<Period> ofMembers =
                periods.stream().filter(each -> each.details().messages() > 0).toList();
        ReplayPeriods.store(sql, ofMembers).forEach((id, times) -> changed.merge(id, times, Range::span));
        ReplayStarts starts = new ReplayStarts(sql);
        List<Period> ofPlaces = new ArrayList<>();
        for (Period period : periods) {
            ReplayPeriod details = period.details();
            if (details.messages() == 0) {
                ReplayedTimes times = starts.extend(ReplayTable.keyOf(details.replay()), details.times());
                ofPlaces.add(new Period(period.entity(), details.with(times), period.arrived()));
            }
        }
        if (!ofPlaces.isEmpty()) {
            ReplayPeriods.store(sql, ofPlaces).forEach((id, times) -> changed.merge(id, times, Range::span));
        }
    }

    /**
     * Returns the entities that have events or visits at their changed times, which more than one replay concerns.
     *
     * @param replays the replays that have changed each entity
     */
    private static List<Map.Entry<String, Range<Instant>>> withOverlaps(
            Sql sql, List<Map.Entry<String, Range<Instant>>> changed, SetMultimap<String, Long> replays)
            throws SQLException {
        List<Object> values = new ArrayList<>();
        for (int index = 0; index < changed.size(); index++) {
            String entity = changed.get(index).getKey();
            Range<Instant> times = changed.get(index).getValue();
            long replay = replays.get(entity).iterator().next();
            Collections.addAll(values, index, entity, replay, times.lowerEndpoint(), times.upperEndpoint());
            values.addAll(FoundVisits.earliestStarts(times.lowerEndpoint()));
        }
        String starts = IntStream.range(0, FoundVisits.CLASSES)
                .mapToObj(each -> ", listed_start" + each)
                .collect(Collectors.joining());
        String listed = "(WITH listed (number, listed_id, listed_replay, listed_from, listed_to" + starts + ") AS ("
                + Sql.rows(changed.size(), 5 + FoundVisits.CLASSES) + ") SELECT * FROM listed) found";
        String otherPeriod = "SELECT 1 FROM replay_periods p WHERE p.entity = listed_id AND p.replay <> listed_replay";
        String hasOther = "EXISTS (" + otherPeriod + ")";
        String otherGoesOn = "EXISTS (" + otherPeriod + " AND p.last_time >= listed_from)";
        String ofOther = "(replay <> listed_replay OR " + otherGoesOn + ")";
        String start = "(SELECT coalesce(first_fix, first_time) FROM replay_periods p"
                + " WHERE p.entity = listed_id AND p.replay = listed_replay)";
        String continuesOther = "(entered < " + start + " OR (entered = " + start + " AND " + hasOther + "))";
        String event = "replayed AND time >= listed_from AND time <= listed_to";
        String alarm = "replayed AND " + ReplayedAlarms.IS_OF_ALARM;
        List<String> overlaps = Lists.newArrayList(
                hasRow("replaced_events", event),
                hasRow("events", event + " AND (" + ofOther + " OR (" + alarm + " AND " + hasOther + "))"),
                hasRow(
                        "replayed_visits",
                        FoundVisits.IS_OPEN + " AND (" + otherGoesOn + " OR (replay = listed_replay AND "
                                + continuesOther + "))"),
                // What is open at the end of a period lasts until the next period begins.
                "(listed_from <= " + start + " AND " + hasOther + " AND ("
                        + hasRow("replayed_visits", FoundVisits.IS_OPEN) + " OR " + hasRow("events", alarm) + "))");
        for (int each = 0; each < FoundVisits.CLASSES; each++) {
            String touches = FoundVisits.touches(each, "listed_start" + each, "listed_from", "listed_to");
            overlaps.add(hasRow("replayed_visits", touches + " AND (" + ofOther + " OR " + continuesOther + ")"));
        }
        return sql.list(
                new Select("number", listed, values).where(String.join(" OR ", overlaps)),
                row -> changed.get(row.getInt(1)));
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
            withRest.addAll(sql.list(
                    new Select("DISTINCT entity", "events")
                            .where("replayed AND " + ReplayedAlarms.IS_OF_ALARM + " AND " + isListed, some.toArray()),
                    row -> row.getString(1)));
            for (String entity : withRest) {
                reconcile(sql, entity, Set.of(), ALL_TIMES);
            }
        }
    }

    /** Makes the replayed events and visits of an entity agree with its periods, after replays have changed some times. */
    private static void reconcile(Sql sql, String entity, Set<Long> replays, Range<Instant> times) throws SQLException {
        ReplayPeriods periods = ReplayPeriods.of(sql, entity);
        // A visit that has now ended may have lasted through the gap after its replay.
        Range<Instant> changed = times;
        for (long replay : replays) {
            Instant reach = periods.reachOf(replay);
            changed = reach == null ? changed : changed.span(Range.singleton(reach));
        }
        VisitEdges edges = ReplayedVisits.reconcile(sql, entity, periods, changed);
        List<StoredEvent> events = StoredEvent.read(
                sql, entity, "time >= ? AND time <= ?", changed.lowerEndpoint(), changed.upperEndpoint());
        boolean changesAlarm =
                events.removeIf(event -> ReplayedAlarms.isOfAlarm(event.edge().event()));
        events.addAll(edges.readBeyondChanged(sql, entity));
        Set<StoredEvent> wanted = edges.select(events);
        show(sql, entity, events, wanted);
        edges.addMissingEvents(sql, entity, wanted);
        for (StoredEvent event : wanted) {
            Instant since = edges.sinceOf(event.edge(), event.since());
            if (!since.equals(event.since())) {
                setSince(sql, entity, event, since);
            }
        }
        if (changesAlarm || periods.beginsDuring(changed) || AddedEvents.hasAlarmDuring(sql, entity, changed)) {
            List<StoredEvent> ofAlarms = StoredEvent.read(sql, entity, ReplayedAlarms.IS_OF_ALARM);
            ReplayedAlarms.Outcome alarms = ReplayedAlarms.of(ofAlarms, periods);
            show(sql, entity, ofAlarms, alarms.shown());
            AddedEvents.replace(sql, entity, ALL_TIMES, edge -> ReplayedAlarms.isOfAlarm(edge.event()), alarms.added());
        }
    }

    /** Lets the {@code exit} of a visit that was joined or cut name the start of the visit that the history shows. */
    private static void setSince(Sql sql, String entity, StoredEvent event, Instant since) throws SQLException {
        String row = "entity = ? AND time = ? AND hash = ?";
        Select payload = new Select("payload", "events").where(row, entity, event.time(), event.hash());
        for (String json : sql.list(payload, each -> each.getString(1))) {
            try {
                ObjectNode members = JsonMappers.PLAIN.readValue(json, ObjectNode.class);
                members.put("since", Timestamps.format(since.toEpochMilli()));
                sql.update(
                        "UPDATE events SET since = ?, payload = ? WHERE " + row,
                        since,
                        members.toString(),
                        entity,
                        event.time(),
                        event.hash());
            } catch (JsonProcessingException e) {
                throw new IllegalStateException("A stored event of " + entity + " is no JSON object", e);
            }
        }
    }

    /** Moves the wanted ones of some events to {@code events}, and the others to {@code replaced_events}. */
    private static void show(Sql sql, String entity, List<StoredEvent> events, Set<StoredEvent> wanted)
            throws SQLException {
        move(
                sql,
                entity,
                "events",
                "replaced_events",
                events.stream().filter(each -> each.isShown() && !wanted.contains(each)));
        move(
                sql,
                entity,
                "replaced_events",
                "events",
                events.stream().filter(each -> !each.isShown() && wanted.contains(each)));
    }

    private static void move(Sql sql, String entity, String from, String to, Stream<StoredEvent> events)
            throws SQLException {
        List<List<?>> keys = events.<List<?>>map(each -> List.of(entity, each.time(), each.hash()))
                .toList();
        String row = " FROM " + from + " WHERE entity = ? AND time = ? AND hash = ?";
        sql.batch(
                "INSERT INTO " + to + " (" + COLUMNS + ") SELECT " + COLUMNS + row + " ON CONFLICT DO NOTHING",
                keys,
                key -> key);
        sql.batch("DELETE" + row, keys, key -> key);
    }
}
