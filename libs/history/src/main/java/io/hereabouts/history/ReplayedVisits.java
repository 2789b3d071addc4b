package io.hereabouts.history;

import com.google.common.collect.Comparators;
import com.google.common.collect.Range;
import com.google.common.collect.Sets;
import io.hereabouts.history.FoundVisits.Found;
import io.hereabouts.history.ReplayPeriods.Evaluated;
import io.hereabouts.history.StoredEvent.Edge;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Derives the replayed rows of {@code visits} from the {@link FoundVisits}. A replay decides about its own period,
 * which here begins with its first fix. A visit that is open at the end of that period lasts until the next one begins.
 * The periods of later replays are cut out of a visit, and the parts that meet are joined. The result thus depends
 * neither on the order in which adjoining files are replayed, nor on the state from which the tracker has continued.
 * Stateless.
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

    /** @param isCut whether a period has made this end of a visit, so that the replay has no event for it */
    private record End(long replay, boolean isCut) {}

    private record Part(End first, End last, Visit visit) {}

    private ReplayedVisits() {}

    /**
     * Rewrites the replayed visits of an entity that touch some times, as far as they differ from what its replays have
     * found. Returns the edges of these visits.
     */
    static VisitEdges reconcile(Sql sql, String entity, ReplayPeriods periods, Range<Instant> changed)
            throws SQLException {
        Map<String, Range<Instant>> wider = new HashMap<>();
        List<Found> all = foundAround(sql, entity, periods, changed, wider);
        VisitEdges edges = new VisitEdges(periods, all, changed, wider);
        List<Part> parts = new ArrayList<>();
        for (Found found : all) {
            List<Part> rest = ownPart(found, all, periods);
            for (Evaluated period : periods.laterThan(found.replay())) {
                rest = rest.stream()
                        .flatMap(part -> outside(period, part).stream())
                        .toList();
            }
            parts.addAll(rest);
        }
        Set<Visit> wanted = new HashSet<>();
        for (Part whole : joined(parts)) {
            // The first fix of a replay can end a visit that it has continued, and of which nothing else is left.
            if (!whole.first.isCut || whole.visit.entered.isBefore(whole.visit.end()) || isOpen(whole, all)) {
                wanted.add(whole.visit);
                addEdges(whole, periods, edges);
            }
        }
        Set<Visit> shown = new HashSet<>(shownDuring(sql, entity, null, changed));
        for (var each : wider.entrySet()) {
            shown.addAll(shownDuring(sql, entity, each.getKey(), each.getValue()));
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

    private static boolean isOpen(Part whole, List<Found> all) {
        return all.stream()
                .anyMatch(found -> found.isOpen()
                        && found.replay() == whole.last.replay
                        && found.geofence().equals(whole.visit.geofence)
                        && found.end().equals(whole.visit.end()));
    }

    /**
     * Returns the found visits that touch some times, and those that can be joined with them.
     *
     * @param wider receives the times of the geofences whose visits reach further
     */
    private static List<Found> foundAround(
            Sql sql, String entity, ReplayPeriods periods, Range<Instant> changed, Map<String, Range<Instant>> wider)
            throws SQLException {
        Map<String, List<Found>> byGeofence = foundDuring(sql, entity, null, periods, changed).stream()
                .collect(Collectors.groupingBy(Found::geofence));
        List<Found> all = new ArrayList<>();
        for (var each : byGeofence.entrySet()) {
            List<Found> visits = each.getValue();
            for (Range<Instant> read = changed; !read.equals(span(read, visits, periods)); ) {
                read = span(read, visits, periods);
                wider.put(each.getKey(), read);
                visits = foundDuring(sql, entity, each.getKey(), periods, read);
            }
            all.addAll(visits);
        }
        return all;
    }

    private static List<Found> foundDuring(
            Sql sql, String entity, @Nullable String geofence, ReplayPeriods periods, Range<Instant> times)
            throws SQLException {
        return FoundVisits.during(sql, entity, geofence, times).stream()
                .filter(found -> !found.isOpen() || timesOf(found, periods).isConnected(times))
                .toList();
    }

    private static Range<Instant> span(Range<Instant> times, List<Found> visits, ReplayPeriods periods) {
        return visits.stream().map(found -> timesOf(found, periods)).reduce(times, Range::span);
    }

    private static Range<Instant> timesOf(Found found, ReplayPeriods periods) {
        Instant reach = found.isOpen() ? periods.reachOf(found.replay()) : null;
        return Range.encloseAll(List.of(found.entered(), found.end(), reach == null ? found.end() : reach));
    }

    /** Returns what a replay knows of a visit: nothing before its period, and an open visit until the next period. */
    private static List<Part> ownPart(Found found, List<Found> all, ReplayPeriods periods) {
        Instant start = periods.startOf(found.replay());
        Instant reach = found.isOpen() ? periods.reachOf(found.replay()) : continuedAt(found, all, periods);
        Visit visit = new Visit(
                found.geofence(),
                found.collection(),
                Comparators.max(found.entered(), start),
                reach == null ? found.exited() : Comparators.max(reach, found.end()),
                found.arrived());
        var first = new End(found.replay(), found.entered().isBefore(start));
        return found.end().isBefore(start)
                ? List.of()
                : List.of(new Part(first, new End(found.replay(), reach != null), visit));
    }

    /** Returns where a replay has continued a visit without a replay id, which is never marked as open; else null. */
    private static @Nullable Instant continuedAt(Found found, List<Found> all, ReplayPeriods periods) {
        if (found.replay() != ReplayTable.NO_ID) {
            return null;
        }
        boolean isContinued = all.stream()
                .anyMatch(other -> other.entered().equals(found.entered())
                        && other.geofence().equals(found.geofence())
                        && other.collection().equals(found.collection())
                        && periods.startOf(other.replay()).isAfter(found.end()));
        return isContinued ? periods.nextStartAfter(found.end()) : null;
    }

    private static void addEdges(Part whole, ReplayPeriods periods, VisitEdges edges) {
        Visit visit = whole.visit;
        addEdge("enter", visit.entered, whole.first, visit, periods, edges);
        if (visit.exited != null) {
            addEdge("exit", visit.exited, whole.last, visit, periods, edges);
        }
    }

    private static void addEdge(
            String event, Instant time, End end, Visit visit, ReplayPeriods periods, VisitEdges edges) {
        boolean needsEvent = end.isCut && periods.detects(end.replay, visit.collection, event);
        edges.addShown(
                new Edge(event, visit.collection, visit.geofence, time),
                new Shown(end.replay, visit.entered, visit.arrived, needsEvent));
    }

    private static List<?> keyOf(String entity, Visit visit) {
        return List.of(entity, visit.entered, visit.geofence, visit.collection);
    }

    private static List<Visit> shownDuring(Sql sql, String entity, @Nullable String geofence, Range<Instant> times)
            throws SQLException {
        return sql.list(
                new Select("geofence, collection, entered, exited, arrived", "visits")
                        .where("entity = ?", entity)
                        .whereGiven("geofence = ?", geofence)
                        .where(
                                "replayed AND entered >= ? AND entered <= ?",
                                times.lowerEndpoint(),
                                times.upperEndpoint()),
                row -> new Visit(
                        row.getString(1),
                        row.getString(2),
                        sql.time(row, 3),
                        sql.optionalTime(row, 4),
                        sql.time(row, 5)));
    }

    private static List<Part> outside(Evaluated period, Part part) {
        Visit visit = part.visit;
        if (visit.entered.isAfter(period.last()) || visit.end().isBefore(period.first())) {
            return List.of(part);
        }
        End cut = new End(part.first.replay, /* isCut= */ true);
        List<Part> rest = new ArrayList<>();
        if (visit.entered.isBefore(period.first())) {
            rest.add(new Part(part.first, cut, visit.during(visit.entered, period.first())));
        }
        if (visit.end().isAfter(period.last())) {
            rest.add(new Part(cut, part.last, visit.during(period.last(), visit.exited)));
        }
        return rest;
    }

    /** Joins the parts from different replays that touch or overlap. Within one replay, an exit ends a visit. */
    private static List<Part> joined(List<Part> parts) {
        parts.sort(IN_ORDER);
        List<Part> whole = new ArrayList<>();
        for (Part next : parts) {
            Visit last = whole.isEmpty() ? null : whole.getLast().visit;
            if (last != null
                    && last.geofence.equals(next.visit.geofence)
                    && last.collection.equals(next.visit.collection)
                    && !next.visit.entered.isAfter(last.end())
                    && (whole.getLast().last.replay != next.first.replay || next.visit.entered.isBefore(last.end()))) {
                Part before = whole.removeLast();
                Instant exited = Comparators.max(last.end(), next.visit.end());
                Instant arrived = Comparators.max(last.arrived, next.visit.arrived);
                whole.add(new Part(
                        before.first,
                        next.visit.end().isBefore(last.end()) ? before.last : next.last,
                        new Visit(last.geofence, last.collection, last.entered, exited, arrived)));
            } else {
                whole.add(next);
            }
        }
        return whole;
    }
}
