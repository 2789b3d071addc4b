package io.hereabouts.console.operations;

import static io.hereabouts.security.Permission.ADMINISTER;
import static io.javalin.http.HandlerType.DELETE;
import static io.javalin.http.HandlerType.GET;
import static io.javalin.http.HandlerType.POST;

import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.explain.Explainer;
import io.hereabouts.console.explain.Explanation;
import io.hereabouts.console.explain.Question;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.EdgeClient;
import io.hereabouts.edgeapi.EdgeSummary;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging.Page;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.WorldModel;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints for operators: {@code /api/edges}, {@code /api/clients}, {@code /api/subscriptions},
 * {@code /api/retained}, {@code /api/devices} and {@code /api/explain}. It finds the running edges by their leases in
 * Kafka, and calls their HTTP routes with the caller's credentials. Thread-safe.
 */
public final class OperationsApi implements AutoCloseable {

    private record Asked(
            @Nullable String client,
            @Nullable String topic,
            @Nullable String entity,
            @Nullable String location,
            @Nullable String geofence,
            @Nullable String payload,
            @Nullable String publisher) {}

    private record EdgeList(
            List<EdgeSummary> edges,
            List<EdgeSummary.Field> fieldEdges,
            @Nullable String next) {}

    private final Explainer explainer;
    private final TopicFollower leases;

    /** Limits concurrent explanations, because each explanation reads whole Kafka topics. */
    private final Shares explaining = new Shares("explanations", 2, Duration.ofSeconds(5));

    private volatile List<EdgeClient> edges = List.of();

    public OperationsApi(ConsoleConfig config, WorldModel world, PositionSource positions) {
        this.explainer = new Explainer(
                new Explanation.Stack(config.kafka(), config.topics(), config.edgeTimeout()),
                () -> world,
                positions,
                config.descriptors(),
                Clock.systemUTC());
        EdgesLog log = new EdgesLog(config.kafka(), "hereabouts-console-edges", config.topics());
        this.leases = log.follower(() -> {
            log.read(event -> {});
            edges = Edges.leased(log.registry(), config.edgeTimeout());
        });
        leases.start();
    }

    public void addTo(Routes routes) {
        routes.add(GET, "/api/edges", ADMINISTER, this::listEdges);
        routes.add(
                GET,
                "/api/clients",
                ADMINISTER,
                request -> page("clients", edges(request).clients(request.query("q"), request.paging())));
        routes.add(GET, "/api/subscriptions", ADMINISTER, request -> {
            String client = request.query("client");
            return page(
                    "subscriptions", edges(request).subscriptions(client.isEmpty() ? null : client, request.paging()));
        });
        routes.add(
                GET,
                "/api/clients/{id}",
                ADMINISTER,
                request -> edges(request)
                        .diagnose(request.http().pathParam("id"), Map.of())
                        .client());
        routes.add(POST, "/api/clients/{id}/disconnect", ADMINISTER, routes.idempotent(request -> {
            edges(request).disconnect(request.http().pathParam("id"));
            return null;
        }));
        routes.add(DELETE, "/api/clients/{id}", ADMINISTER, routes.idempotent(request -> {
            edges(request).endSession(request.http().pathParam("id"));
            return null;
        }));
        routes.add(GET, "/api/retained", ADMINISTER, request -> {
            String filter = request.query("filter");
            return edges(request)
                    .retained(
                            filter.isEmpty() ? "#" : filter,
                            request.query("entity"),
                            request.query("bbox"),
                            request.paging());
        });
        routes.add(
                DELETE,
                "/api/retained",
                ADMINISTER,
                routes.idempotent(request -> Map.of("cleared", clearRetained(request))));
        routes.addSelfAuthorizing(POST, "/api/explain", this::explain);
        new DevicesApi(this::edges, Clock.systemUTC()).addTo(routes);
    }

    /** Returns the running edges, which are called with the credentials of a request. */
    public Edges edges(Request request) {
        return new Edges(edges, request.authorization());
    }

    private long clearRetained(Request request) {
        String filter = request.query("filter");
        String entity = request.query("entity");
        if (!request.flag("withoutEntity")) {
            return edges(request).clearRetained(filter, entity);
        }
        if (!entity.isEmpty()) {
            throw new HttpStatusException(400, "withoutEntity: cannot be combined with entity");
        }
        return edges(request).clearRetainedWithoutEntity(filter);
    }

    private EdgeList listEdges(Request request) {
        Page<EdgeSummary> page =
                request.paging().page(edges(request).summaries().stream(), EdgeSummary::id, edge -> edge, Request.JSON);
        return new EdgeList(
                page.items(),
                page.items().stream()
                        .flatMap(edge -> edge.fieldEdges().stream())
                        .toList(),
                page.next());
    }

    private static Object page(String name, Edges.Listing<?> listing) {
        return Request.JSON
                .createObjectNode()
                .put("total", listing.total())
                .putPOJO("unreachable", listing.unreachable().keySet())
                .putPOJO(name, listing.items())
                .put("next", listing.next());
    }

    private Object explain(Request request) throws InterruptedException {
        if (request.caller().user().isEmpty()) {
            request.caller().require(ADMINISTER);
        }
        Asked asked = request.body(Asked.class);
        Question question;
        try {
            question = new Question(
                    Request.required("client", asked.client()),
                    Request.required("topic", asked.topic()),
                    asked.entity(),
                    asked.location(),
                    asked.geofence(),
                    asked.payload(),
                    asked.publisher());
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, String.valueOf(e.getMessage()));
        }
        Shares.Permit permit = explaining.acquire(request.caller().owner());
        try (permit) {
            return explainer.explain(
                    question,
                    new Explainer.Asker(edges(request), request.caller().user(), Disclosure.to(request.caller())));
        } catch (TimeoutException e) {
            throw new HttpStatusException(503, "Kafka: " + e.getMessage());
        }
    }

    @Override
    public void close() {
        leases.close();
    }
}
