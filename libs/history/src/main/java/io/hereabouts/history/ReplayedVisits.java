package io.hereabouts.history;

import com.google.common.collect.Comparators;
import com.google.common.collect.Range;
import com.google.common.collect.Sets;
import io.hereabouts.history.Change.Event;
import io.hereabouts.history.ReplayPeriods.Evaluated;
import io.hereabouts.history.VisitEdges.Edge;
import io.hereabouts.history.VisitEdges.Shown;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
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

    /** The {@link Visit#end} of a row of {@code replayed_visits}, as its index has it. */
    static final String END = "coalesce(exited, entered)";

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

        Edge enter() {
            return new Edge("enter", collection, geofence, entered);
        }

        Edge exit() {
            return new Edge("exit", collection, geofence, end());
        }

        Visit during(Instant from, @Nullable Instant to) {
            return new Visit(geofence, collection, from, to, arrived);
        }
    }

    private record Part(long replay, Visit visit) {}

    /** A visit of the history, with the replays that have found its beginning and its end. */
    private record Whole(long firstReplay, long lastReplay, Visit visit) {}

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
     * Rewrites the replayed visits of an entity that touch some times, as far as they differ from what its replays have
     * found. Returns the edges of these visits.
     */
    static VisitEdges reconcile(Sql sql, String entity, ReplayPeriods periods, Range<Instant> changed)
            throws SQLException {
        Map<String, Range<Instant>> wider = new HashMap<>();
        List<Part> all = foundAround(sql, entity, changed, wider);
        VisitEdges edges = new VisitEdges(geofence -> wider.getOrDefault(geofence, changed));
        List<Part> parts = new ArrayList<>();
        for (Part found : all) {
            edges.addFound(found.visit.enter());
            if (found.visit.exited != null) {
                edges.addFound(found.visit.exit());
            }
            List<Visit> rest = withoutUndoneStart(found, all, periods);
            for (Evaluated period : periods.laterThan(found.replay)) {
                rest = rest.stream()
                        .flatMap(visit -> outside(period, visit).stream())
                        .toList();
            }
            rest.forEach(visit -> parts.add(new Part(found.replay, visit)));
        }
        Set<Visit> wanted = new HashSet<>();
        for (Whole joined : joined(parts)) {
            Whole whole = fromFirstFix(joined, periods);
            if (whole != null) {
                wanted.add(whole.visit);
                addEdges(whole, periods, edges);
            }
        }
        Set<Visit> shown = new HashSet<>();
        for (Part part : shownDuring(sql, entity, null, changed)) {
            shown.add(part.visit);
        }
        for (var each : wider.entrySet()) {
            shownDuring(sql, entity, each.getKey(), each.getValue()).forEach(part -> shown.add(part.visit));
        }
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
        return edges;
    }

    /**
     * Returns the found visits that touch some times, and those that can be joined with them.
     *
     * @param wider receives the times of the geofences whose visits reach further
     */
    private static List<Part> foundAround(
            Sql sql, String entity, Range<Instant> changed, Map<String, Range<Instant>> wider) throws SQLException {
        Map<String, List<Part>> byGeofence = new HashMap<>();
        for (Part part : foundDuring(sql, entity, null, changed)) {
            byGeofence
                    .computeIfAbsent(part.visit.geofence, _ -> new ArrayList<>())
                    .add(part);
        }
        List<Part> all = new ArrayList<>();
        for (var each : byGeofence.entrySet()) {
            List<Part> parts = each.getValue();
            for (Range<Instant> read = changed; !read.equals(span(read, parts)); ) {
                read = span(read, parts);
                wider.put(each.getKey(), read);
                parts = foundDuring(sql, entity, each.getKey(), read);
            }
            all.addAll(parts);
        }
        return all;
    }

    private static Range<Instant> span(Range<Instant> times, List<Part> parts) {
        return parts.stream()
                .map(part -> Range.encloseAll(List.of(part.visit.entered, part.visit.end())))
                .reduce(times, Range::span);
    }

    /**
     * A replay has no fix for the time before its period. If a later replay has ended the visit that it has continued,
     * its own visit therefore begins with the period. Returns null if nothing is left then.
     */
    private static @Nullable Whole fromFirstFix(Whole whole, ReplayPeriods periods) {
        Instant start = periods.startOf(whole.firstReplay);
        if (!whole.visit.entered.isBefore(start)) {
            return whole;
        }
        return start.isBefore(whole.visit.end())
                ? new Whole(whole.firstReplay, whole.lastReplay, whole.visit.during(start, whole.visit.exited))
                : null;
    }

    private static void addEdges(Whole whole, ReplayPeriods periods, VisitEdges edges) {
        Visit visit = whole.visit;
        boolean lacksEnter =
                !edges.isFound(visit.enter()) && periods.detects(whole.firstReplay, visit.collection, "enter");
        edges.addShown(visit.enter(), new Shown(whole.firstReplay, visit.entered, visit.arrived, lacksEnter));
        if (visit.exited != null) {
            // A visit that was open at the end of its replay stays open, unless another replay goes on without it.
            boolean needsExit = (periods.isReplacedFrom(whole.lastReplay, visit.exited)
                            || periods.endsBeforeOlder(whole.lastReplay))
                    && periods.detects(whole.lastReplay, visit.collection, "exit");
            edges.addShown(visit.exit(), new Shown(whole.lastReplay, visit.entered, visit.arrived, needsExit));
        }
    }

    /**
     * A visit that begins before the period of its replay continues the visit of another replay, which may have been
     * undone. It therefore reaches back only to the end of a visit that is left.
     */
    private static List<Visit> withoutUndoneStart(Part found, List<Part> all, ReplayPeriods periods) {
        Visit visit = found.visit;
        Instant start = periods.startOf(found.replay);
        if (!visit.entered.isBefore(start)) {
            return List.of(visit);
        }
        Instant entered = all.stream()
                .filter(other -> periods.startOf(other.replay).isBefore(start)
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

    private static List<Part> foundDuring(Sql sql, String entity, @Nullable String geofence, Range<Instant> times)
            throws SQLException {
        return read(sql, "replay", "replayed_visits", END + " >= ? AND entered <= ?", entity, geofence, times);
    }

    private static List<Part> shownDuring(Sql sql, String entity, @Nullable String geofence, Range<Instant> times)
            throws SQLException {
        return read(sql, "0", "visits", "replayed AND entered >= ? AND entered <= ?", entity, geofence, times);
    }

    private static List<Part> read(
            Sql sql,
            String replay,
            String table,
            String during,
            String entity,
            @Nullable String geofence,
            Range<Instant> times)
            throws SQLException {
        return sql.list(
                new Select(replay + ", geofence, collection, entered, exited, arrived", table)
                        .where("entity = ?", entity)
                        .whereGiven("geofence = ?", geofence)
                        .where(during, times.lowerEndpoint(), times.upperEndpoint()),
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
    private static List<Whole> joined(List<Part> parts) {
        parts.sort(IN_ORDER);
        List<Whole> whole = new ArrayList<>();
        for (Part next : parts) {
            Visit last = whole.isEmpty() ? null : whole.getLast().visit;
            if (last != null
                    && last.geofence.equals(next.visit.geofence)
                    && last.collection.equals(next.visit.collection)
                    && !next.visit.entered.isAfter(last.end())
                    && (whole.getLast().lastReplay != next.replay || next.visit.entered.isBefore(last.end()))) {
                Whole before = whole.removeLast();
                long lastReplay = next.visit.end().isBefore(last.end()) ? before.lastReplay : next.replay;
                Instant exited = Comparators.max(last.end(), next.visit.end());
                Instant arrived = Comparators.max(last.arrived, next.visit.arrived);
                whole.add(new Whole(
                        before.firstReplay,
                        lastReplay,
                        new Visit(last.geofence, last.collection, last.entered, exited, arrived)));
            } else {
                whole.add(new Whole(next.replay, next.replay, next.visit));
            }
        }
        return whole;
    }
}
