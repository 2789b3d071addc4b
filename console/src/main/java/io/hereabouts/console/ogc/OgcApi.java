package io.hereabouts.console.ogc;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.hereabouts.console.http.ApiDefinition;
import io.hereabouts.console.http.OriginPolicy;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.ogc.Documents.Document;
import io.hereabouts.console.state.LatestState;
import io.hereabouts.console.world.IndexedWorld;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.world.WorldUnavailableException;
import io.javalin.http.HandlerType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Routes and authorizes the requests of OGC API - Features under {@code /ogc}. The collection {@code state} needs the
 * permission {@code read-state}, and all other collections need {@code read-world}. The landing page, the conformance
 * declaration and the OpenAPI document are public. Thread-safe.
 */
public final class OgcApi {

    private static final String ROOT = "/ogc";
    private static final int MAX_STATE_COLLECTIONS = 100;

    private interface Resource {
        Document read(Documents documents, Request request) throws Exception;
    }

    private record Categories(SortedMap<String, FeatureCollection> byId) {}

    private record StateReader(EntityScope scope, boolean hasNames) {}

    private final IndexedWorld world;

    /** The collection {@code state} for each kind of reader. A collection remembers the fields of its entities. */
    private final LoadingCache<StateReader, StateCollection> states;

    private final ApiDefinition definition = new ApiDefinition(OgcApi.class);

    /**
     * Limits concurrent requests, so that CPU time remains for an edge in the same process. Further requests wait
     * instead of failing, because a GIS tool requests all of its layers at once.
     */
    private final Shares readers = new Shares("requests to " + ROOT, 4, Duration.ofSeconds(30));

    public OgcApi(IndexedWorld world, LatestState state) {
        this.world = world;
        this.states = Caffeine.newBuilder()
                .maximumSize(MAX_STATE_COLLECTIONS)
                .build(reader -> new StateCollection(state.states(reader.scope()), reader.hasNames()));
    }

    public void addTo(Routes routes) {
        routes.enforce(ROOT, definition);
        JsonNode openApi = definition.document();
        add(routes, "", (documents, request) -> documents.landingPage());
        add(routes, "/conformance", (documents, request) -> documents.conformance());
        add(routes, "/api", (documents, request) -> documents.definition(openApi));
        add(routes, "/collections", (documents, request) -> documents.collections(readable(request.caller())));
        add(routes, "/collections/{name}", (documents, request) -> documents.collection(collection(request)));
        add(routes, "/collections/{name}/schema", (documents, request) -> documents.schema(collection(request)));
        add(
                routes,
                "/collections/{name}/items",
                (documents, request) -> documents.items(collection(request), request.parameters(), Instant.now()));
        add(
                routes,
                "/collections/{name}/items/<id>",
                (documents, request) ->
                        documents.item(collection(request), request.http().pathParam("id")));
    }

    private void add(Routes routes, String path, Resource resource) {
        routes.addSelfAuthorizing(HandlerType.GET, ROOT + path, request -> {
            String format = request.parameters().getOrDefault("f", "json");
            if (!format.equals("json") && !format.equals("geojson")) {
                throw new HttpStatusException(400, "f: is '" + format + "', expected json or geojson");
            }
            String base = OriginPolicy.baseOfLinks(request.http());
            Shares.Permit permit = readers.acquire(request.caller().owner());
            try (permit) {
                Document document = resource.read(new Documents(base + ROOT), request);
                request.send(document.mediaType(), document.content());
                return null;
            }
        });
    }

    private List<FeatureCollection> readable(Caller caller) throws WorldUnavailableException {
        caller.require(
                caller.may(Permission.READ_WORLD) || caller.may(Permission.READ_STATE),
                "the permission " + Permission.READ_WORLD + " or " + Permission.READ_STATE);
        List<FeatureCollection> collections = new ArrayList<>();
        if (caller.may(Permission.READ_WORLD)) {
            collections.addAll(categories().values());
        }
        if (caller.may(Permission.READ_STATE)) {
            collections.add(state(caller));
        }
        return collections;
    }

    private StateCollection state(Caller caller) {
        return states.get(new StateReader(caller.state(), caller.may(Permission.READ_WORLD)));
    }

    private SortedMap<String, FeatureCollection> categories() throws WorldUnavailableException {
        return world.derived(Categories.class, all -> new Categories(CategoryCollection.allOf(all)))
                .byId();
    }

    private FeatureCollection collection(Request request) throws WorldUnavailableException {
        String id = request.http().pathParam("name");
        if (id.equals(StateCollection.ID)) {
            request.caller().require(Permission.READ_STATE);
            return state(request.caller());
        }
        request.caller().require(Permission.READ_WORLD);
        return Optional.ofNullable(categories().get(id))
                .orElseThrow(() ->
                        new HttpStatusException(404, "unknown collection '" + id + "', see " + ROOT + "/collections"));
    }
}
