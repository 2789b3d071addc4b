package io.hereabouts.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.bridge.security.Permission;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.resolver.world.ChangeSet;
import io.hereabouts.resolver.world.WorldModel;
import io.hereabouts.resolver.world.WorldStatistics;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.runtime.ops.HttpStatusException;
import io.javalin.http.HandlerType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code /api/world} and {@code /api/entities}. Thread-safe. */
final class EntitiesApi {

    private static final int DEFAULT_LIMIT = 20;
    private static final int MAX_LIMIT = 1_000;

    private record Summary(long version, long entities, @Nullable List<Double> bbox, List<Count> categories) {}

    private record Count(String name, long count) {}

    private record Matches(int total, List<Match> entities) {}

    private record Match(String id, List<String> categories, @Nullable String name) {}

    private final WorldModel world;
    private final IndexedWorld indexed;
    private final WorldChanges changes;

    EntitiesApi(WorldModel world, IndexedWorld indexed, WorldChanges changes) {
        this.world = world;
        this.indexed = indexed;
        this.changes = changes;
    }

    void addTo(Routes routes) {
        routes.add(HandlerType.GET, "/api/world", Permission.READ_WORLD, request -> summary());
        routes.add(HandlerType.GET, "/api/entities", Permission.READ_WORLD, this::search);
        routes.add(
                HandlerType.GET, "/api/entities/<id>", Permission.READ_WORLD, request -> Feature.of(existing(request)));
        routes.add(HandlerType.PUT, "/api/entities/<id>", Permission.WRITE_WORLD, request -> {
            PhysicalEntity entity = Feature.read(id(request), request.body(JsonNode.class));
            apply(ChangeSet.upsert(List.of(entity)));
            return Feature.of(entity);
        });
        routes.add(HandlerType.DELETE, "/api/entities/<id>", Permission.WRITE_WORLD, request -> {
            apply(ChangeSet.delete(List.of(existing(request).id())));
            return null;
        });
    }

    private Summary summary() throws WorldUnavailableException {
        WorldIndex index = indexed.recent();
        WorldStatistics all = index.statistics();
        return new Summary(
                index.version(),
                all.entities(),
                all.boundingBox().isEmpty() ? null : all.boundingBox(),
                all.byCategory().entrySet().stream()
                        .map(each -> new Count(each.getKey(), each.getValue()))
                        .toList());
    }

    private Matches search(Request request) throws WorldUnavailableException {
        int limit = request.query("limit", DEFAULT_LIMIT, MAX_LIMIT);
        List<PhysicalEntity> found = indexed.recent().search(request.query("q"));
        return new Matches(
                found.size(),
                found.stream()
                        .limit(limit)
                        .map(each ->
                                new Match(each.id().value(), Feature.of(each).categories(), WorldIndex.name(each)))
                        .toList());
    }

    private PhysicalEntity existing(Request request) throws WorldUnavailableException {
        EntityId id = id(request);
        return world.entity(id).orElseThrow(() -> new HttpStatusException(404, "unknown entity '" + id + "'"));
    }

    private synchronized void apply(ChangeSet change) throws WorldUnavailableException, InterruptedException {
        changes.apply(change);
        indexed.changed();
    }

    private static EntityId id(Request request) {
        return Request.parsed("id", () -> EntityId.of(request.http().pathParam("id")));
    }
}
