package io.hereabouts.history;

import com.google.common.collect.Lists;
import io.hereabouts.history.Change.Event;
import io.hereabouts.history.Change.Period;
import io.hereabouts.schemas.kafka.TaskHeader;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides which replayed events the history shows: those that do not lie in the period of a later replay of their
 * entity. The others are kept in {@code replaced_events}, and come back if that replay is undone. The
 * {@link ReplayedVisits} follow the same periods. Stateless.
 */
final class ReplayedEvents {

    private static final int ENTITIES_PER_QUERY = 500;

    private static final String COLUMNS = "entity, time, hash, publication_id, event, rule, geofence, since, lon, lat,"
            + " distance, reason, replayed, late, arrived, excerpt, payload, replay";

    /** The stored form of a {@link ReplayPeriod}. Both of its ends are inclusive. */
    record Evaluated(long replay, Instant first, Instant last, boolean hasFixes, Set<String> untested) {

        boolean replaces(Instant time, String event, String rule) {
            boolean isOfAlarm = event.equals("raised") || event.equals("cleared");
            return !time.isBefore(first) && !time.isAfter(last) && (isOfAlarm ? !untested.contains(rule) : hasFixes);
        }
    }

    private ReplayedEvents() {}

    /** Stores periods and events, which must be in order for each entity. */
    static void apply(Sql sql, List<Change> changes) throws SQLException {
        Map<List<Object>, Period> periods = new LinkedHashMap<>();
        List<Event> events = new ArrayList<>();
        Set<String> replayed = new TreeSet<>();
        for (Change change : changes) {
            if (change instanceof Period period) {
                periods.put(List.of(period.entity(), period.details().replay()), period);
                replayed.add(period.entity());
            } else if (change instanceof Event event) {
                events.add(event);
                if (event.details().replayed()) {
                    replayed.add(event.details().entity());
                }
            }
        }
        store(sql, List.copyOf(periods.values()));
        if (!events.isEmpty()) {
            EventTables.insert(sql, events);
        }
        for (List<String> some : Lists.partition(List.copyOf(replayed), ENTITIES_PER_QUERY)) {
            for (String entity : withOverlaps(sql, some)) {
                reconcile(sql, entity);
            }
        }
    }

    private static void store(Sql sql, List<Period> periods) throws SQLException {
        sql.batch(
                "INSERT INTO replay_periods VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (entity, replay)"
                        + " DO UPDATE SET untested = excluded.untested, arrived = excluded.arrived, "
                        + String.join(
                                ", ",
                                ReplayTable.extend("replay_periods", "first_time", "<"),
                                ReplayTable.extend("replay_periods", "last_time", ">"),
                                ReplayTable.extend("replay_periods", "messages", ">"),
                                ReplayTable.extend("replay_periods", "has_fixes", ">")),
                periods,
                each -> {
                    ReplayPeriod period = each.details();
                    return List.of(
                            each.entity(),
                            ReplayTable.keyOf(period.replay()),
                            period.replay(),
                            Instant.ofEpochMilli(period.since()),
                            Instant.ofEpochMilli(period.until()),
                            Instant.ofEpochMilli(period.began()),
                            period.messages(),
                            period.hasFixes(),
                            String.join("\n", period.untested()),
                            each.arrived());
                });
    }

    /** Returns the entities that have a period with an event or a visit of another replay, or with a replaced event. */
    private static List<String> withOverlaps(Sql sql, List<String> entities) throws SQLException {
        String inPeriod = "entity = p.entity AND replay <> p.replay AND ";
        String hasEvent = inPeriod + "replayed AND time >= p.first_time AND time <= p.last_time";
        String hasVisit = inPeriod + "entered <= p.last_time AND (exited IS NULL OR exited >= p.first_time)";
        return sql.list(
                new Select("DISTINCT entity", "replay_periods p")
                        .where("entity IN " + Sql.placeholders(entities.size()), entities.toArray())
                        .where("EXISTS (SELECT 1 FROM events WHERE " + hasEvent + ")"
                                + " OR EXISTS (SELECT 1 FROM replayed_visits WHERE " + hasVisit + ")"
                                + " OR EXISTS (SELECT 1 FROM replaced_events WHERE " + hasEvent + ")"),
                row -> row.getString(1));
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
                reconcile(sql, entity);
            }
        }
    }

    /** Makes the replayed events and visits of an entity agree with its periods. */
    private static void reconcile(Sql sql, String entity) throws SQLException {
        List<Evaluated> periods = sql.list(
                new Select("replay, first_time, last_time, has_fixes, untested", "replay_periods")
                        .where("entity = ?", entity)
                        .then("ORDER BY began, arrived"),
                row -> new Evaluated(
                        row.getLong(1),
                        sql.time(row, 2),
                        sql.time(row, 3),
                        row.getBoolean(4),
                        Set.copyOf(row.getString(5).lines().toList())));
        Map<Long, List<Evaluated>> later = new TreeMap<>();
        Map<Long, Instant> starts = new TreeMap<>();
        for (int index = 0; index < periods.size(); index++) {
            later.put(periods.get(index).replay, periods.subList(index + 1, periods.size()));
            starts.put(periods.get(index).replay, periods.get(index).first);
        }
        // The rows without an id have no period, and count as older than all others.
        LaterReplays after = replay -> later.getOrDefault(replay, periods);
        move(sql, entity, "events", "replaced_events", after, true);
        move(sql, entity, "replaced_events", "events", after, false);
        ReplayedVisits.reconcile(sql, entity, after, starts);
    }

    /** Returns the periods of the replays of an entity that began after a given one, the oldest first. */
    interface LaterReplays {
        List<Evaluated> than(long replay);
    }

    private static void move(Sql sql, String entity, String from, String to, LaterReplays later, boolean ifReplaced)
            throws SQLException {
        List<List<Object>> keys = new ArrayList<>();
        sql.scan(new Select("time, hash, event, rule, replay", from).where("entity = ? AND replayed", entity), row -> {
            Instant time = sql.time(row, 1);
            String event = row.getString(3);
            String rule = row.getString(4);
            if (later.than(row.getLong(5)).stream().anyMatch(each -> each.replaces(time, event, rule)) == ifReplaced) {
                keys.add(List.of(entity, time, row.getLong(2)));
            }
            return true;
        });
        String row = " FROM " + from + " WHERE entity = ? AND time = ? AND hash = ?";
        sql.batch(
                "INSERT INTO " + to + " (" + COLUMNS + ") SELECT " + COLUMNS + row + " ON CONFLICT DO NOTHING",
                keys,
                key -> key);
        sql.batch("DELETE" + row, keys, key -> key);
    }
}
