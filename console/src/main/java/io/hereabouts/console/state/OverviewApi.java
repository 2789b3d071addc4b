package io.hereabouts.console.state;

import io.hereabouts.bridge.security.Permission;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.map.BoundingBox;
import io.hereabouts.console.world.EntitiesApi;
import io.hereabouts.console.world.EntitySearch;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.resolver.world.WorldModel;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.runtime.ops.HttpStatusException;
import io.hereabouts.runtime.ops.Shares;
import io.javalin.http.HandlerType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** {@code /api/overview} and {@code /api/events}, which the page's first view asks for every second. Thread-safe. */
public final class OverviewApi {

    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 1_000;

    private record Events(List<NamedEvent> events, List<String> warnings) {}

    private record NamedEvent(
            String event, String entity, @Nullable String geofence, @Nullable String geofenceName, String time) {}

    private final LatestState state;
    private final RecentEvents events;
    private final WorldModel world;

    /** Each overview scans the whole state. This leaves processors to an edge in the same process. */
    private final Shares scans = new Shares("overviews of the state", 4, Duration.ofSeconds(5));

    public OverviewApi(LatestState state, RecentEvents events, WorldModel world) {
        this.state = state;
        this.events = events;
        this.world = world;
    }

    public void addTo(Routes routes) {
        routes.add(HandlerType.GET, "/api/overview", Permission.READ_STATE, this::overview);
        routes.add(HandlerType.GET, "/api/events", Permission.READ_STATE, this::events);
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
                request.query("limit", DEFAULT_LIMIT, MAX_LIMIT),
                request.caller().may(Permission.READ_WORLD));
        return scans.call(request.caller().owner(), () -> state.overview(overview));
    }

    private Events events(Request request) {
        Predicate<String> search = search(request);
        String id = request.query("entity");
        List<RecentEvents.Event> found = events.find(
                event -> (id.isEmpty() || id.equals(event.entity()) || id.equals(event.geofence()))
                        && search.test(
                                event.entity() + " " + event.event() + " " + Objects.toString(event.geofence(), "")),
                request.query("limit", DEFAULT_LIMIT, MAX_LIMIT));
        List<String> warnings = new ArrayList<>();
        events.outage().ifPresent(cause -> warnings.add("recent events may be missing: " + cause));
        Map<String, String> names = new HashMap<>();
        if (request.caller().may(Permission.READ_WORLD)) {
            try {
                world.entities(geofencesOf(found), geofence -> geofence.properties()
                        .displayName()
                        .ifPresent(name -> names.put(geofence.id().value(), name)));
            } catch (WorldUnavailableException e) {
                warnings.add("the names of geofences are missing: " + e.getMessage());
            }
        }
        return new Events(
                found.stream()
                        .map(each -> new NamedEvent(
                                each.event(), each.entity(), each.geofence(), names.get(each.geofence()), each.time()))
                        .toList(),
                warnings);
    }

    private static Predicate<String> search(Request request) {
        return EntitySearch.matcher(EntitiesApi.searchText(request));
    }

    private static List<EntityId> geofencesOf(List<RecentEvents.Event> events) {
        return events.stream()
                .map(RecentEvents.Event::geofence)
                .filter(Objects::nonNull)
                .distinct()
                .map(EntityId::of)
                .toList();
    }
}
