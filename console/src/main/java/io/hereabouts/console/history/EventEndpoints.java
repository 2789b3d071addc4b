package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Sets;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.LatestState;
import io.hereabouts.console.world.EntitiesApi;
import io.hereabouts.console.world.EntitySearch;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryPage;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.HistoryQueries.EventSelection;
import io.hereabouts.history.HistoryQueries.ListedEvent;
import io.hereabouts.history.HistoryQueries.Visit;
import io.hereabouts.history.HistoryQueries.VisitSelection;
import io.hereabouts.history.RecordedEvent;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.text.Spelling;
import io.hereabouts.security.Permission;
import io.hereabouts.world.WorldModel;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Answers the requests for the tracker's recorded events, and for the visits that result from them. Thread-safe. */
final class EventEndpoints {

    /** The number of events that {@code q} examines for one page, because no index supports a search for words. */
    private static final int SEARCHED_EVENTS = 10_000;

    private static final int MAX_PER_RULE = 1_000;

    /** The most events of a page with whole payloads, each of which can have 64 KiB. */
    private static final int MAX_WHOLE_PAYLOADS = 100;

    private static final String PAYLOAD = "payload";

    /** The members of an event over MQTT that a {@link RecordedEvent} lacks, and that every reader may see. */
    private static final Set<String> PLAIN_MEMBERS = Set.of("collection", "initial", "neverHeard", "until");

    /** The members for a reader with {@code read-world}. The location and the properties can be the world model's. */
    private static final Set<String> ALL_MEMBERS = Sets.union(PLAIN_MEMBERS, Set.of("location", "properties"));

    private final LatestState state;
    private final Selections selections;
    private final DisplayNames displayNames;
    private final Misspellings misspellings;

    EventEndpoints(LatestState state, WorldModel world, Selections selections, DisplayNames displayNames) {
        this.selections = selections;
        this.state = state;
        this.displayNames = displayNames;
        this.misspellings = new Misspellings(state, world);
    }

    void visits(Request request, HistoryQueries readable, HistoryParameters parameters, HistoryAnswer answer)
            throws Exception {
        VisitSelection visits = new VisitSelection(
                parameters.range(), parameters.id("entity"), parameters.id("geofence"), parameters.text("collection"));
        SelectedEntities selected = selections.besidesEntity(request, readable, visits.range());
        HistoryQueries history = selected.history();
        selected.warn(answer);
        answer.warnIfEmpty(() -> misspellings.ofEntity(request, "entity", visits.entity()));
        answer.warnIfEmpty(() -> misspellings.ofEntity(request, "geofence", visits.geofence()));
        answer.warnIfEmpty(() -> unknownRule(request, history, "collection", visits.collection()));
        state.missingEvents().ifPresent(answer::warn);
        answer.send(() -> readable.eventCoverage(visits.range(), parameters.now()), (after, limit) -> {
            HistoryPage<Visit> page = history.visits(visits, Pages.cursor(after), limit);
            List<Visit> found = selected.among(page.items(), Visit::entity);
            Map<String, String> names = displayNames.of(
                    found.stream().flatMap(visit -> Stream.of(visit.entity(), visit.geofence())), request, answer);
            return Pages.Items.of(page, found, visit -> json(visit, names), Visit::cursor);
        });
    }

    /** Compares a name with the recorded events, because the caller may not be allowed to read the rules. */
    private static Optional<String> unknownRule(
            Request request, HistoryQueries history, String parameter, @Nullable String name) throws HistoryException {
        // The names would show a limited reader which rules have events about other entities.
        if (name == null || !request.caller().history().isAll()) {
            return Optional.empty();
        }
        List<String> known = history.rulesWithEvents();
        return known.contains(name)
                ? Optional.empty()
                : Optional.of(parameter + ": '" + name + "' has no recorded events"
                        + Spelling.didYouMean(Spelling.nearest(name, known)));
    }

    private static ObjectNode json(Visit visit, Map<String, String> names) {
        Instant left = visit.left();
        BigDecimal seconds = left == null
                ? null
                : BigDecimal.valueOf(Duration.between(visit.entered(), left).toMillis())
                        .divide(BigDecimal.valueOf(1_000));
        return Request.JSON
                .createObjectNode()
                .put("entity", visit.entity())
                .put("entityName", names.get(visit.entity()))
                .put("geofence", visit.geofence())
                .put("geofenceName", names.get(visit.geofence()))
                .put("collection", visit.collection())
                .put("entered", visit.entered().toString())
                .put("left", Objects.toString(left, null))
                .put("seconds", seconds)
                .put("replayed", visit.replayed());
    }

    void events(Request request, HistoryQueries readable, HistoryParameters parameters, HistoryAnswer answer)
            throws Exception {
        EventSelection events = new EventSelection(
                parameters.openRange(),
                parameters.id("entity"),
                parameters.text("rule"),
                parameters.time("since").orElse(null),
                parameters.number("perRule", 0, MAX_PER_RULE).orElse(null));
        SelectedEntities selected = selections.besidesEntity(request, readable, events.range());
        HistoryQueries history = selected.history();
        selected.warn(answer);
        Predicate<String> search = EntitySearch.matcher(EntitiesApi.searchText(request));

        // A request without a start asks for the latest events, so the time before the recording is no gap.
        boolean hasStart =
                parameters.time("from").filter(parameters.now()::isAfter).isPresent();
        TimeRange expected = hasStart ? parameters.range() : new TimeRange(parameters.now(), parameters.now());
        if (hasStart) {
            state.missingEvents().ifPresent(answer::warn);
            answer.warnIfEmpty(() -> misspellings.ofEntity(request, "entity", events.entity()));
            answer.warnIfEmpty(() -> unknownRule(request, history, "rule", events.rule()));
        }
        boolean hasWholePayloads = request.flag("wholePayloads");
        Set<String> wanted = Sets.union(
                request.caller().may(Permission.READ_WORLD) ? ALL_MEMBERS : PLAIN_MEMBERS,
                hasWholePayloads ? Set.of(PAYLOAD) : Set.of());
        answer.send(() -> readable.eventCoverage(expected, parameters.now()), (after, asked) -> {
            int limit = hasWholePayloads ? Math.min(asked, MAX_WHOLE_PAYLOADS) : asked;
            HistoryPage<ListedEvent> page =
                    history.events(events, Pages.cursor(after), parameters.has("q") ? SEARCHED_EVENTS : limit);
            List<ListedEvent> read = page.items();
            Map<String, String> names = displayNames.of(
                    read.stream()
                            .flatMap(each -> Stream.concat(
                                    Stream.of(each.event().entity()),
                                    Stream.ofNullable(each.event().geofence()))),
                    request,
                    answer);
            List<ListedEvent> found = selected.among(read, each -> each.event().entity()).stream()
                    .filter(each -> search.test(searchedText(each.event(), names)))
                    .toList();
            List<ListedEvent> listed = found.subList(0, Math.min(limit, found.size()));
            Map<ListedEvent, ObjectNode> members = history.membersOf(listed, wanted);
            Pages.Items items = Pages.Items.of(
                    new HistoryPage<>(listed, found.size() > limit),
                    listed,
                    each -> json(each.event(), Objects.requireNonNull(members.get(each)), names),
                    ListedEvent::cursor);
            if (items.next() != null || !page.hasMore()) {
                return items;
            }
            if (parameters.has("q") && found.size() < limit && !answer.isWholeFile()) {
                answer.warn("only " + SEARCHED_EVENTS + " events were searched; older events may match too");
            }
            return new Pages.Items(items.list(), read.getLast().cursor().toString());
        });
    }

    private static String searchedText(RecordedEvent event, Map<String, String> names) {
        String geofence = Objects.toString(event.geofence(), "");
        return String.join(
                " ",
                event.event(),
                event.rule(),
                event.entity(),
                names.getOrDefault(event.entity(), ""),
                geofence,
                names.getOrDefault(geofence, ""));
    }

    private static ObjectNode json(RecordedEvent event, ObjectNode members, Map<String, String> names) {
        return Request.JSON
                .<ObjectNode>valueToTree(event)
                .putNull("collection")
                .<ObjectNode>setAll(members)
                .put(PAYLOAD, members.has(PAYLOAD) ? members.get(PAYLOAD).toString() : event.payload())
                .put("entityName", names.get(event.entity()))
                .put("geofenceName", names.get(Objects.toString(event.geofence(), "")));
    }
}
