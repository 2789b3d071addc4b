package io.hereabouts.console.state;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.map.BoundingBox;
import io.hereabouts.console.world.EntitiesApi;
import io.hereabouts.console.world.EntitySearch;
import io.hereabouts.console.world.WorldIndex;
import io.hereabouts.edgeapi.security.Permission;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.javalin.http.HandlerType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints {@code /api/overview} and {@code /api/events}, which the console's start view polls every second.
 * Thread-safe.
 */
public final class OverviewApi {

    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 1_000;

    private record Events(List<NamedEvent> events, List<String> warnings) {}

    private record NamedEvent(
            String event,
            String rule,
            String entity,
            @Nullable String geofence,
            @Nullable String geofenceName,
            String time,
            boolean replayed,
            @Nullable Double distance,
            @Nullable String reason,
            @Nullable String payload) {

        private String searchedText() {
            return String.join(
                    " ", event, rule, entity, Objects.toString(geofence, ""), Objects.toString(geofenceName, ""));
        }
    }

    private final LatestState state;
    private final RecentEvents events;
    private final WorldModel world;

    /**
     * The display names of geofences by entity id. Without this cache, each open page would query the database for the
     * same geofences every second.
     */
    private final Cache<String, Optional<String>> names = Caffeine.newBuilder()
            .expireAfterWrite(Duration.ofSeconds(10))
            .maximumSize(20_000)
            .build();

    /**
     * Limits concurrent overviews, so that CPU time remains for an edge in the same process. Each overview scans the
     * whole state.
     */
    private final Shares scans = new Shares("overviews of the state", 4, Duration.ofSeconds(5));

    /**
     * Limits concurrent searches of the events, so that database connections remain for a resolver in the same process.
     * One search can look up 10,000 geofences.
     */
    private final Shares eventSearches = new Shares("searches of the events", 4, Duration.ofSeconds(5));

    public OverviewApi(LatestState state, RecentEvents events, WorldModel world) {
        this.state = state;
        this.events = events;
        this.world = world;
    }

    public void addTo(Routes routes) {
        routes.add(HandlerType.GET, "/api/overview", Permission.READ_STATE, Routes.limited(scans, this::overview));
        routes.add(HandlerType.GET, "/api/events", Permission.READ_STATE, Routes.limited(eventSearches, this::events));
    }

    private Object overview(Request request) throws Exception {
        String bbox = request.query("bbox");
        String silent = request.query("silent");
        if (!List.of("", "true", "false").contains(silent)) {
            throw new HttpStatusException(400, "silent: is '" + silent + "', expected true or false");
        }
        Overview overview = new Overview(
                request.query("q").isBlank() ? null : search(request),
                silent.equals("true"),
                bbox.isEmpty() ? null : Request.parsed("bbox", () -> BoundingBox.parse(bbox)),
                request.paging(),
                request.caller().may(Permission.READ_WORLD));
        return state.overview(overview);
    }

    private Events events(Request request) {
        Predicate<String> search = search(request);
        String id = request.query("entity");
        String rule = request.query("rule");
        int limit = request.query("limit", DEFAULT_LIMIT, MAX_LIMIT);
        Predicate<EventHistory.Event> isAmongNewest = request.query("perRule").isEmpty()
                ? event -> true
                : EventHistory.firstOfEachRule(request.query("perRule", 0, MAX_LIMIT));
        // A text search also matches the names of geofences, which are looked up later, so the limit cannot be applied
        // yet.
        List<EventHistory.Event> candidates = events.find(
                event -> (id.isEmpty() || id.equals(event.entity()) || id.equals(event.geofence()))
                        && (rule.isEmpty() || rule.equals(event.rule()))
                        && !state.isAbsent(event.entity())
                        && isAmongNewest.test(event),
                request.query("q").isBlank() ? limit : Integer.MAX_VALUE);
        List<String> warnings = new ArrayList<>();
        events.outage().ifPresent(cause -> warnings.add("recent events may be missing: " + cause));
        if (request.caller().may(Permission.READ_WORLD)) {
            try {
                return new Events(select(candidates, namesOf(candidates), search, limit), warnings);
            } catch (WorldUnavailableException e) {
                warnings.add("the names of geofences are missing: " + e.getMessage());
            }
        }
        return new Events(select(candidates, Map.of(), search, limit), warnings);
    }

    private static List<NamedEvent> select(
            List<EventHistory.Event> events, Map<String, Optional<String>> names, Predicate<String> search, int limit) {
        return events.stream()
                .map(each -> new NamedEvent(
                        each.event(),
                        each.rule(),
                        each.entity(),
                        each.geofence(),
                        Optional.ofNullable(each.geofence())
                                .flatMap(id -> names.getOrDefault(id, Optional.empty()))
                                .orElse(null),
                        each.time(),
                        each.replayed(),
                        each.distance(),
                        each.reason(),
                        each.payload()))
                .filter(each -> search.test(each.searchedText()))
                .limit(limit)
                .toList();
    }

    /** Returns the display names of the events' geofences by id. */
    private Map<String, Optional<String>> namesOf(List<EventHistory.Event> events) throws WorldUnavailableException {
        List<String> ids = events.stream()
                .map(EventHistory.Event::geofence)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        Map<String, Optional<String>> known = new HashMap<>(names.getAllPresent(ids));
        Map<String, Optional<String>> missing = new HashMap<>();
        ids.stream().filter(id -> !known.containsKey(id)).forEach(id -> missing.put(id, Optional.empty()));
        if (!missing.isEmpty()) {
            world.entities(
                    missing.keySet().stream().map(EntityId::of).toList(),
                    entity -> missing.put(entity.id().value(), Optional.ofNullable(WorldIndex.name(entity))));
            names.putAll(missing);
            known.putAll(missing);
        }
        return known;
    }

    private static Predicate<String> search(Request request) {
        return EntitySearch.matcher(EntitiesApi.searchText(request));
    }
}
