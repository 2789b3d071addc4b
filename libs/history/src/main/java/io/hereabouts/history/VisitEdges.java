package io.hereabouts.history;

import com.google.common.collect.Lists;
import com.google.common.collect.Range;
import io.hereabouts.history.AddedEvents.Added;
import io.hereabouts.history.FoundVisits.Found;
import io.hereabouts.history.StoredEvent.Edge;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the replayed {@code enter}, {@code dwell} and {@code exit} events of an entity agree with its
 * {@link ReplayedVisits}. The tracker does not know the state amid an earlier replay, nor what a later one will put
 * before it, so its events can be wrong at both ends of a period. Where two visits are joined, their events are hidden.
 * Where a visit is cut, it gets {@link AddedEvents}. Not thread-safe.
 */
final class VisitEdges {

    private static final int TIMES_PER_QUERY = 500;

    /**
     * What is known about an edge of a shown visit.
     *
     * @param replay the replay that has found this part of the visit
     * @param needsEvent whether the edge must get an event if no replay has one
     */
    record Shown(long replay, Instant since, Instant arrived, boolean needsEvent) {}

    private final ReplayPeriods periods;
    private final List<Found> visits;
    private final Range<Instant> changed;
    private final Map<String, Range<Instant>> wider;
    private final Set<Edge> found = new HashSet<>();
    private final Map<Edge, Shown> shown = new LinkedHashMap<>();

    /** The exits of the shown visits by their collection and geofence, and by the time of entering. */
    private final Map<List<Object>, TreeMap<Instant, Edge>> exits = new HashMap<>();

    /**
     * @param visits all found visits that touch the changed times, or the wider times of their geofence
     */
    VisitEdges(ReplayPeriods periods, List<Found> visits, Range<Instant> changed, Map<String, Range<Instant>> wider) {
        this.periods = periods;
        this.visits = visits;
        this.changed = changed;
        this.wider = wider;
        for (Found visit : visits) {
            found.add(new Edge("enter", visit.collection(), visit.geofence(), visit.entered()));
            if (visit.exited() != null) {
                found.add(new Edge("exit", visit.collection(), visit.geofence(), visit.end()));
            }
        }
    }

    /** Adds an edge of a visit that the history shows. Call it in the order of each geofence's visits. */
    void addShown(Edge edge, Shown details) {
        shown.put(edge, details);
        if (edge.event().equals("exit")) {
            exits.computeIfAbsent(placeOf(edge), _ -> new TreeMap<>()).put(details.since, edge);
        }
    }

    private static List<Object> placeOf(Edge edge) {
        return List.of(edge.rule(), String.valueOf(edge.geofence()));
    }

    /** Returns the events of these visits that lie outside the changed times. */
    List<StoredEvent> readBeyondChanged(Sql sql, String entity) throws SQLException {
        List<StoredEvent> events = new ArrayList<>();
        List<Instant> times = Stream.concat(found.stream(), shown.keySet().stream())
                .map(Edge::time)
                .filter(time -> !changed.contains(time))
                .distinct()
                .toList();
        for (List<Instant> some : Lists.partition(times, TIMES_PER_QUERY)) {
            StoredEvent.read(sql, entity, "time IN " + Sql.placeholders(some.size()), some.toArray()).stream()
                    .filter(event -> found.contains(event.edge()) || shown.containsKey(event.edge()))
                    .forEach(events::add);
        }
        for (var each : wider.entrySet()) {
            Range<Instant> range = each.getValue();
            String dwells = "event = 'dwell' AND geofence = ? AND time >= ? AND time <= ?";
            StoredEvent.read(sql, entity, dwells, each.getKey(), range.lowerEndpoint(), range.upperEndpoint()).stream()
                    .filter(event -> !changed.contains(event.time()))
                    .forEach(events::add);
        }
        return events;
    }

    /** Returns those of these events that the history shows. None of them may be of an alarm. */
    Set<StoredEvent> select(List<StoredEvent> events) {
        Set<StoredEvent> wanted = new HashSet<>();
        Set<Edge> withEvent = new HashSet<>();
        Map<Edge, StoredEvent> firstDwells = new HashMap<>();
        Comparator<StoredEvent> byTime =
                Comparator.comparing(StoredEvent::time).thenComparing(StoredEvent::arrived, Comparator.reverseOrder());
        for (StoredEvent event : events) {
            Edge edge = event.edge();
            Edge exit = event.is("dwell") ? exitAfter(edge) : null;
            if (exit != null) {
                if (!periods.isReplaced(event) || isStillValid(event, exit)) {
                    firstDwells.merge(exit, event, (one, other) -> byTime.compare(one, other) <= 0 ? one : other);
                }
            } else if (!periods.isReplaced(event) && (shown.containsKey(edge) || !found.contains(edge))) {
                wanted.add(event);
                withEvent.add(edge);
            }
        }
        wanted.addAll(firstDwells.values());
        // An event exactly at the beginning or end of a later period stays if that replay could not know it.
        for (StoredEvent event : events) {
            Shown details = shown.get(event.edge());
            if (details != null && details.replay == event.replay() && withEvent.add(event.edge())) {
                wanted.add(event);
            }
        }
        return wanted;
    }

    /** Returns the exit of the shown visit that contains an event; null if there is none. */
    private @Nullable Edge exitAfter(Edge event) {
        var visit = exits.getOrDefault(placeOf(event), new TreeMap<>()).floorEntry(event.time());
        return visit == null || visit.getValue().time().isBefore(event.time()) ? null : visit.getValue();
    }

    /** A replaced {@code dwell} stays if the entity has stayed all that time, and no later replay has seen all of it. */
    private boolean isStillValid(StoredEvent dwell, Edge exit) {
        return !sinceOf(exit, dwell.since()).isAfter(dwell.since())
                && visits.stream()
                        .noneMatch(visit -> visit.geofence().equals(exit.geofence())
                                && visit.collection().equals(exit.rule())
                                && !visit.entered().isAfter(dwell.since())
                                && !visit.end().isBefore(dwell.time())
                                && periods.laterThan(dwell.replay()).stream()
                                        .anyMatch(later -> later.replay() == visit.replay()));
    }

    /** Returns when the shown visit with this edge has begun, or else the given time. */
    Instant sinceOf(Edge edge, Instant otherwise) {
        Shown details = shown.get(edge);
        return details == null ? otherwise : details.since;
    }

    /** Adds the events that are missing among these, and deletes the added events that are no longer needed. */
    void addMissingEvents(Sql sql, String entity, Set<StoredEvent> events) throws SQLException {
        Map<Edge, Shown> missing = new LinkedHashMap<>(shown);
        events.forEach(event -> missing.remove(event.edge()));
        AddedEvents.replace(
                sql,
                entity,
                wider.values().stream().reduce(changed, Range::span),
                edge -> !ReplayedAlarms.isOfAlarm(edge.event())
                        && wider.getOrDefault(edge.geofence(), changed).contains(edge.time()),
                missing.entrySet().stream()
                        .filter(each -> each.getValue().needsEvent)
                        .map(each -> new Added(
                                each.getKey(), each.getValue().replay, each.getValue().since, each.getValue().arrived))
                        .toList());
    }
}
