package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.LatestState;
import io.hereabouts.history.Cursor;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryPage;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.HistoryQueries.Visit;
import io.hereabouts.history.HistoryQueries.VisitSelection;
import io.hereabouts.history.Measure;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.Series;
import io.hereabouts.history.SeriesKind;
import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.history.TrackPoint;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.http.HttpStatusException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Answers the requests for the daily sheet of a fleet: each vehicle's distance, first and last fix, and visits, by
 * local day. The sheet is put together from the series of distances, the track and the visits, so it agrees with these.
 * Thread-safe.
 */
record DailySheet(
        LatestState state, Selections selections, Coverages coverages, Misspellings misspellings, DisplayNames names) {

    private static final Measure DISTANCE = new Measure("", SeriesKind.DISTANCE, null, null, null);

    /** Bounds the memory of a window, each of whose days names up to {@link #MAX_NAMES} geofences. */
    private static final int MAX_DAYS_AT_ONCE = 366;

    private static final int MAX_NAMES = 100;

    /** The totals of one vehicle on one day. */
    private static final class Day {
        private double metres;
        private @Nullable Instant firstFix;
        private @Nullable Instant lastFix;
        private int visits;
        private Duration inGeofences = Duration.ZERO;
        private Instant countedUntil = Instant.MIN;
        private final Set<String> geofences = new LinkedHashSet<>();

        /** Adds visits in the order of their starts, and counts the time in overlapping geofences once. */
        void addVisit(Instant from, Instant to) {
            visits++;
            if (to.isAfter(countedUntil)) {
                inGeofences = inGeofences.plus(Duration.between(from.isAfter(countedUntil) ? from : countedUntil, to));
                countedUntil = to;
            }
        }
    }

    void answer(Request request, HistoryQueries readable, HistoryParameters asked, HistoryAnswer answer)
            throws Exception {
        Steps days = new Steps(Duration.ofDays(1), asked.zone());
        TimeRange range = wholeDays(asked.range(), days);
        HistoryParameters parameters = asked.during(range);

        SelectedEntities selected = selections.of(request, readable, range);
        HistoryQueries history = selected.history();
        EntityId entity = parameters.id("entity");
        selected.warn(answer);
        state.missingEvents().ifPresent(answer::warn);
        if (entity != null) {
            answer.warnIfEmpty(() -> misspellings.ofEntity(request, "entity", entity));
            answer.warnIfEmpty(() -> MessageEndpoints.otherDay(history, entity, range));
        }
        StepWindows windows = new StepWindows(range, days, Math.min(answer.limit(), MAX_DAYS_AT_ONCE));
        PagesByEntity.Rows rows = (member, position, _, budget) -> position == null && !selected.wasInArea(member)
                ? new Pages.Items(List.of(), null)
                : windows.read(position, window -> {
                    Totals totals = new Totals(history, member.id(), days, new TreeMap<>());
                    totals.addDistances(window, parameters.now());
                    totals.addFixes(window);
                    totals.addVisits(window, parameters.now());
                    Map<String, String> sites = names.of(
                            totals.byDay().values().stream().flatMap(day -> day.geofences.stream()), request, answer);
                    return totals.byDay().entrySet().stream()
                            .map(day -> budget.charge(totals.row(day.getKey(), day.getValue(), sites)))
                            .toList();
                });
        answer.json().put("from", range.from().toString()).put("to", range.to().toString());
        answer.send(
                () -> coverages.ofPositions(readable, entity, parameters.ofCoverage()),
                names.addedTo(
                        new PagesByEntity(selected, DISTANCE.reach(range), windows.size(), rows), request, answer));
    }

    /** A row for a part of a day would look like that of a day with little driving. */
    private static TimeRange wholeDays(TimeRange range, Steps days) {
        if (Duration.between(range.from(), range.to()).toDays() > HistoryParameters.MAX_STEPS) {
            throw new HttpStatusException(400, "from: gives more than " + HistoryParameters.MAX_STEPS + " days");
        }
        Instant last = days.startOf(range.to());
        return new TimeRange(days.startOf(range.from()), last.equals(range.to()) ? last : days.endOf(last));
    }

    /** @param byDay the days that have a fix, a distance or a visit, by their start */
    private record Totals(HistoryQueries history, EntityId entity, Steps days, SortedMap<Instant, Day> byDay) {

        private Day dayAt(Instant start) {
            return byDay.computeIfAbsent(start, _ -> new Day());
        }

        void addDistances(TimeRange window, Instant now) throws HistoryException {
            MessageSelection messages = new MessageSelection(window, List.of(entity), null, null);
            for (Series.Step step :
                    history.series(messages, DISTANCE, days, now).steps()) {
                if (step instanceof Series.DistanceStep(Instant start, double metres) && metres > 0) {
                    dayAt(start).metres = metres;
                }
            }
        }

        void addFixes(TimeRange window) throws HistoryException {
            for (Instant from = window.from(); from.isBefore(window.to()); ) {
                List<TrackPoint> first = history.track(entity, new TimeRange(from, window.to()), null, 1)
                        .items();
                if (first.isEmpty()) {
                    return;
                }
                Instant start = days.startOf(first.getFirst().time());
                from = days.endOf(start);
                Day day = dayAt(start);
                day.firstFix = first.getFirst().time();
                day.lastFix =
                        history.lastFix(entity, new TimeRange(start, from)).orElse(null);
            }
        }

        void addVisits(TimeRange window, Instant now) throws HistoryException {
            VisitSelection visits = new VisitSelection(window, entity, null, null);
            Cursor.Token after = null;
            do {
                HistoryPage<Visit> page = history.visits(visits, after, HistoryParameters.MAX_LIMIT);
                page.items().forEach(visit -> add(visit, window, now));
                after = page.hasMore()
                        ? Pages.cursor(page.items().getLast().cursor().toString())
                        : null;
            } while (after != null);
        }

        /** A visit counts on each day that it overlaps, with the time that it has on that day. */
        private void add(Visit visit, TimeRange window, Instant now) {
            Instant from = Collections.max(List.of(visit.entered(), window.from()));
            Instant left = Objects.requireNonNullElse(visit.left(), visit.replayed() ? from : now);
            if (visit.entered().isBefore(from) && !left.isAfter(from)) {
                // The history lists an open visit for every later window, also for one that is still to come.
                return;
            }
            Instant to = Collections.max(List.of(from, Collections.min(List.of(left, window.to()))));
            do {
                Instant start = days.startOf(from);
                Instant end = Collections.min(List.of(to, days.endOf(start)));
                Day day = dayAt(start);
                day.addVisit(from, end);
                if (day.geofences.size() <= MAX_NAMES) {
                    day.geofences.add(visit.geofence());
                }
                from = end;
            } while (from.isBefore(to));
        }

        ObjectNode row(Instant start, Day day, Map<String, String> sites) {
            String visited = day.geofences.stream()
                    .limit(MAX_NAMES)
                    .map(id -> sites.getOrDefault(id, id))
                    .collect(Collectors.joining(", ", "", day.geofences.size() > MAX_NAMES ? ", …" : ""));
            return PagesByEntity.rowOf(entity)
                    .put("day", start.atZone(days.zone()).toLocalDate().toString())
                    .put("distance", Math.round(day.metres))
                    .put("firstFix", Objects.toString(day.firstFix, null))
                    .put("lastFix", Objects.toString(day.lastFix, null))
                    .put("visits", day.visits)
                    .put("visitSeconds", day.inGeofences.toSeconds())
                    .put("visited", visited);
        }
    }
}
