package io.hereabouts.history;

import com.google.common.collect.Comparators;
import com.google.common.collect.Sets;
import io.hereabouts.history.Change.Event;
import io.hereabouts.history.ReplayedEvents.Evaluated;
import io.hereabouts.history.ReplayedEvents.LaterReplays;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Derives the replayed rows of {@code visits} from the visits that each replay has found. The periods of later replays
 * are cut out of a visit, and the parts that meet at the end of a period are joined. If a replay corrects one fix in
 * the middle of a stay, that stay therefore remains one visit. Stateless.
 */
final class ReplayedVisits {

    private static final Comparator<Part> IN_ORDER = Comparator.comparing((Part part) -> part.visit.geofence)
            .thenComparing(part -> part.visit.collection)
            .thenComparing(part -> part.visit.entered)
            .thenComparing(part -> part.visit.end());

    /** @param exited null until the tracker has said how long the visit lasts */
    private record Visit(
            String geofence,
            String collection,
            Instant entered,
            @Nullable Instant exited,
            Instant arrived) {

        Instant end() {
            return exited == null ? entered : exited;
        }

        Visit during(Instant from, @Nullable Instant to) {
            return new Visit(geofence, collection, from, to, arrived);
        }
    }

    private record Part(long replay, Visit visit) {}

    private ReplayedVisits() {}

    /** Stores the visits of replayed {@code enter} and {@code exit} events, apart from those of other replays. */
    static void store(Sql sql, List<Event> events) throws SQLException {
        sql.batch(
                "INSERT INTO replayed_visits VALUES (?, ?, ?, ?, ?, ?, ?)"
                        + " ON CONFLICT (entity, replay, entered, geofence, collection)"
                        + " DO UPDATE SET exited = excluded.exited, arrived = excluded.arrived",
                events,
                change -> {
                    RecordedEvent event = change.details();
                    return Arrays.<@Nullable Object>asList(
                            event.entity(),
                            change.replay(),
                            event.since(),
                            event.geofence(),
                            event.rule(),
                            event.event().equals("exit") ? event.time() : null,
                            change.arrived());
                });
    }

    /**
     * Rewrites the replayed visits of an entity as far as they differ from what its replays have found.
     *
     * @param starts the first time of each replay's period
     */
    static void reconcile(Sql sql, String entity, LaterReplays later, Map<Long, Instant> starts) throws SQLException {
        List<Part> parts = new ArrayList<>();
        List<Part> all = read(sql, "replay", "replayed_visits", "entity = ?", entity);
        for (Part found : all) {
            List<Visit> rest = withoutUndoneStart(found, all, starts);
            for (Evaluated period : later.than(found.replay)) {
                rest = rest.stream()
                        .flatMap(visit -> outside(period, visit).stream())
                        .toList();
            }
            rest.forEach(visit -> parts.add(new Part(found.replay, visit)));
        }
        Set<Visit> wanted = joined(parts);
        Set<Visit> shown = new HashSet<>();
        read(sql, "0", "visits", "entity = ? AND replayed", entity).forEach(part -> shown.add(part.visit));
        sql.batch(
                "DELETE FROM visits WHERE entity = ? AND entered = ? AND geofence = ? AND collection = ? AND replayed",
                Sets.difference(shown, wanted),
                visit -> keyOf(entity, visit));
        List<Visit> added = List.copyOf(Sets.difference(wanted, shown));
        sql.batch(
                "INSERT INTO visits (entity, entered, geofence, collection, replayed, exited, arrived)"
                        + " VALUES (?, ?, ?, ?, true, ?, ?) ON CONFLICT DO NOTHING",
                added,
                visit -> Arrays.<@Nullable Object>asList(
                        entity, visit.entered, visit.geofence, visit.collection, visit.exited, visit.arrived));
        VisitTable.deleteIfLive(sql, added, visit -> keyOf(entity, visit));
    }

    /**
     * A visit that begins before the period of its replay continues the visit of another replay, which may have been
     * undone. It therefore reaches back only to the end of a visit that is left.
     */
    private static List<Visit> withoutUndoneStart(Part found, List<Part> all, Map<Long, Instant> starts) {
        Visit visit = found.visit;
        Instant start = starts.getOrDefault(found.replay, Instant.MIN);
        if (!visit.entered.isBefore(start)) {
            return List.of(visit);
        }
        Instant entered = all.stream()
                .filter(other -> starts.getOrDefault(other.replay, Instant.MIN).isBefore(start)
                        && other.visit.geofence.equals(visit.geofence)
                        && other.visit.collection.equals(visit.collection)
                        && !other.visit.end().isBefore(visit.entered))
                .map(other -> other.visit.end())
                .reduce(start, Comparators::min);
        return entered.isBefore(visit.end()) ? List.of(visit.during(entered, visit.exited)) : List.of();
    }

    private static List<?> keyOf(String entity, Visit visit) {
        return List.of(entity, visit.entered, visit.geofence, visit.collection);
    }

    private static List<Part> read(Sql sql, String replay, String table, String condition, String entity)
            throws SQLException {
        return sql.list(
                new Select(replay + ", geofence, collection, entered, exited, arrived", table).where(condition, entity),
                row -> new Part(
                        row.getLong(1),
                        new Visit(
                                row.getString(2),
                                row.getString(3),
                                sql.time(row, 4),
                                sql.optionalTime(row, 5),
                                sql.time(row, 6))));
    }

    private static List<Visit> outside(Evaluated period, Visit visit) {
        if (!period.hasFixes()
                || visit.entered.isAfter(period.last())
                || visit.end().isBefore(period.first())) {
            return List.of(visit);
        }
        List<Visit> rest = new ArrayList<>();
        if (visit.entered.isBefore(period.first())) {
            rest.add(visit.during(visit.entered, period.first()));
        }
        if (visit.end().isAfter(period.last())) {
            rest.add(visit.during(period.last(), visit.exited));
        }
        return rest;
    }

    /** Joins the parts from different replays that touch or overlap. Within one replay, an exit ends a visit. */
    private static Set<Visit> joined(List<Part> parts) {
        parts.sort(IN_ORDER);
        List<Part> whole = new ArrayList<>();
        for (Part next : parts) {
            Visit last = whole.isEmpty() ? null : whole.getLast().visit;
            if (last != null
                    && last.geofence.equals(next.visit.geofence)
                    && last.collection.equals(next.visit.collection)
                    && !next.visit.entered.isAfter(last.end())
                    && (whole.getLast().replay != next.replay || next.visit.entered.isBefore(last.end()))) {
                whole.removeLast();
                Instant exited = Comparators.max(last.end(), next.visit.end());
                Instant arrived = Comparators.max(last.arrived, next.visit.arrived);
                whole.add(new Part(
                        next.replay, new Visit(last.geofence, last.collection, last.entered, exited, arrived)));
            } else {
                whole.add(next);
            }
        }
        Set<Visit> visits = new HashSet<>();
        whole.forEach(part -> visits.add(part.visit));
        return visits;
    }
}
