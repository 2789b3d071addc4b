package io.hereabouts.console.world;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.map.Clusters;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.runtime.http.Paging.Page;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.security.Permission;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldStatistics;
import io.hereabouts.world.WorldUnavailableException;
import io.javalin.http.HandlerType;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;

/**
 * The endpoints under {@code /api/world} and {@code /api/entities}, which summarize, search and edit the world model.
 *
 * <p>The answer to a write tells a caller without {@code read-world} nothing about the stored entity, not even whether
 * it exists. Thread-safe.
 */
public final class EntitiesApi {

    private static final String ENTITY = "/api/entities/<id>";
    private static final int DEFAULT_LIMIT = 20;
    private static final int MAX_TEXT = 256;
    private static final int MAX_RADIUS = 10_000;

    private record Summary(
            long version, long entities, @Nullable List<Double> bbox, List<Count> categories) {}

    private record Count(String name, long count) {}

    private record Matches(
            int total, List<Match> entities, @Nullable String next) {}

    /**
     * An entity in the result of a text search.
     *
     * @param matched the property that contains a search word, as {@code key=value}; null if the id and the name
     *     contain all words, or if no property matches
     */
    private record Match(
            String id,
            List<String> categories,
            @Nullable String name,
            @Nullable String matched) {}

    private record Found(
            int total,
            List<Surroundings.Hit> entities,
            @Nullable String next) {}

    private record Places(
            List<Clusters.Cluster> clusters, @Nullable String next) {}

    private final WorldModel world;
    private final IndexedWorld indexed;
    private final WorldChanges changes;

    /**
     * Limits concurrent searches, so that CPU time remains for an edge in the same process. A search can read every
     * entity.
     */
    private final Shares scans = new Shares("searches of the world model", 4, Duration.ofSeconds(30));

    /** Limits concurrent requests for one entity, whose geometry can have many megabytes. */
    private final Shares lookups = new Shares("requests for one entity", 8, Duration.ofSeconds(30));

    public EntitiesApi(WorldModel world, IndexedWorld indexed, WorldChanges changes) {
        this.world = world;
        this.indexed = indexed;
        this.changes = changes;
    }

    public void addTo(Routes routes) {
        routes.add(HandlerType.GET, "/api/world", Permission.READ_WORLD, scanning(request -> summary()));
        routes.add(HandlerType.GET, "/api/entities", Permission.READ_WORLD, scanning(this::search));
        routes.add(HandlerType.GET, "/api/world/at", Permission.READ_WORLD, scanning(this::at));
        routes.add(HandlerType.GET, "/api/world/clusters", Permission.READ_WORLD, scanning(this::clusters));
        routes.add(
                HandlerType.GET,
                ENTITY,
                Permission.READ_WORLD,
                Routes.limited(lookups, request -> tagged(request, existing(request))));
        routes.add(HandlerType.PUT, ENTITY, Permission.WRITE_WORLD, routes.idempotent(this::put));
        routes.add(
                HandlerType.PATCH,
                ENTITY,
                Permission.WRITE_WORLD,
                Routes.limited(lookups, routes.idempotent(this::patch)));
        routes.add(HandlerType.DELETE, ENTITY, Permission.WRITE_WORLD, routes.idempotent(this::delete));
    }

    private Routes.Endpoint scanning(Routes.Endpoint endpoint) {
        return Routes.limited(scans, endpoint);
    }

    private Summary summary() throws WorldUnavailableException {
        WorldIndex index = indexed.recent();
        WorldStatistics all = index.statistics();
        List<Count> largest = AnswerBudget.ofPage(Request.JSON)
                .take(all.byCategory().entrySet().stream()
                        .map(each -> new Count(each.getKey(), each.getValue()))
                        .sorted(Comparator.comparingLong(Count::count).reversed()));
        return new Summary(
                index.version(),
                all.entities(),
                all.boundingBox().isEmpty() ? null : all.boundingBox(),
                largest.stream().sorted(Comparator.comparing(Count::name)).toList());
    }

    private Matches search(Request request) throws WorldUnavailableException {
        String text = searchText(request);
        Paging paging = Paging.parse(request.parameters(), DEFAULT_LIMIT);
        WorldIndex index = indexed.recent();
        if (text.isBlank()) {
            Page<Match> page =
                    paging.page(index.entities(), each -> each.id().value(), each -> match(each, text), Request.JSON);
            return new Matches(index.size(), page.items(), page.next());
        }
        List<EntitySearch.Result> found = index.search(text);
        Page<Match> page = paging.page(
                found.stream(), EntitySearch.Result::sortKey, each -> match(each.entity(), text), Request.JSON);
        return new Matches(found.size(), page.items(), page.next());
    }

    private static Match match(PhysicalEntity entity, String text) {
        return new Match(
                entity.id().value(),
                entity.categories().stream().map(Category::path).toList(),
                WorldIndex.name(entity),
                EntitySearch.matchingProperty(entity, text).orElse(null));
    }

    /**
     * Returns the search text in the query parameter {@code q}. Rejects more than 256 characters with status 400,
     * because each word adds to the cost of the search.
     */
    public static String searchText(Request request) {
        String text = request.query("q");
        if (text.length() > MAX_TEXT) {
            throw new HttpStatusException(400, "q: has " + text.length() + " characters, the limit is " + MAX_TEXT);
        }
        return text;
    }

    private Found at(Request request) throws WorldUnavailableException {
        Map<String, String> given = request.parameters();
        Coordinate position = new Coordinate(degrees("lon", given, 180), degrees("lat", given, 90));
        Paging paging = Paging.parse(given, DEFAULT_LIMIT);
        List<Surroundings.Hit> hits = new Surroundings(position, request.query("radius", 0, MAX_RADIUS))
                .in(indexed.recent(), request.categories("hide"));
        Page<Surroundings.Hit> page = paging.pageOfRanking(hits, Request.JSON);
        return new Found(hits.size(), page.items(), page.next());
    }

    private static double degrees(String name, Map<String, String> parameters, int max) {
        String text = Request.required(name, parameters.get(name));
        if (!text.matches("-?\\d+(\\.\\d+)?") || Math.abs(Double.parseDouble(text)) > max) {
            throw new HttpStatusException(
                    400, name + ": is '" + text + "', expected degrees from -" + max + " to " + max);
        }
        return Double.parseDouble(text);
    }

    private Places clusters(Request request) throws WorldUnavailableException {
        Optional<Category> category = Optional.ofNullable(request.parameters().get("category"))
                .map(path -> Request.parsed("category", () -> Category.of(path)));
        List<Clusters.Cluster> clusters = Clusters.of(indexed.recent()
                .entities()
                .filter(entity ->
                        entity.hasGeometry() && category.map(entity::isA).orElse(true))
                .map(entity -> entity.geometry().getEnvelopeInternal())
                .toList());
        Page<Clusters.Cluster> page = request.paging().pageOfRanking(clusters, Request.JSON);
        return new Places(page.items(), page.next());
    }

    private EntityFeature put(Request request) throws WorldUnavailableException, InterruptedException {
        PhysicalEntity entity = EntityFeature.read(id(request), request.body(JsonNode.class));
        synchronized (this) {
            EntityTag.checkPreconditions(request, entity.id(), world.entity(entity.id()));
            apply(ChangeSet.upsert(List.of(entity)));
        }
        return tagged(request, entity);
    }

    private synchronized @Nullable EntityFeature patch(Request request)
            throws WorldUnavailableException, InterruptedException {
        Optional<PhysicalEntity> stored = toChange(request);
        UnaryOperator<PhysicalEntity> patch = EntityFeature.patch(request.body(JsonNode.class));
        if (stored.isEmpty()) {
            return null;
        }
        PhysicalEntity entity = patch.apply(stored.get());
        apply(ChangeSet.upsert(List.of(entity)));
        return request.caller().may(Permission.READ_WORLD) ? tagged(request, entity) : null;
    }

    private synchronized @Nullable Void delete(Request request) throws WorldUnavailableException, InterruptedException {
        Optional<PhysicalEntity> stored = toChange(request);
        if (stored.isPresent()) {
            apply(ChangeSet.delete(List.of(stored.get().id())));
        }
        return null;
    }

    private static EntityFeature tagged(Request request, PhysicalEntity entity) {
        request.http().header("ETag", EntityTag.of(entity));
        return EntityFeature.of(entity);
    }

    /**
     * Returns the entity that the request's path names. If the entity does not exist, rejects the request with status
     * 404, or returns empty if the caller may not read the world model. Rejects the request with 412 if {@code
     * If-Match} or {@code If-None-Match} fails.
     */
    private Optional<PhysicalEntity> toChange(Request request) throws WorldUnavailableException {
        Optional<PhysicalEntity> stored = request.caller().may(Permission.READ_WORLD)
                ? Optional.of(existing(request))
                : world.entity(id(request));
        EntityTag.checkPreconditions(request, id(request), stored);
        return stored;
    }

    private PhysicalEntity existing(Request request) throws WorldUnavailableException {
        EntityId id = id(request);
        return world.entity(id).orElseThrow(() -> new HttpStatusException(404, "unknown entity '" + id + "'"));
    }

    /** Applies a change set as one new world version. The changes of this console are applied one at a time. */
    public synchronized void apply(ChangeSet change) throws WorldUnavailableException, InterruptedException {
        changes.apply(change);
        indexed.changed();
    }

    private static EntityId id(Request request) {
        return Request.parsed("id", () -> EntityId.of(request.http().pathParam("id")));
    }
}
