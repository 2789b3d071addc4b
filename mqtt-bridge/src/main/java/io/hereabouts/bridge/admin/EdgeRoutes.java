package io.hereabouts.bridge.admin;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.devices.RuleProblems;
import io.hereabouts.bridge.devices.UnrecognizedMessages;
import io.hereabouts.bridge.diagnostics.ClientReports;
import io.hereabouts.bridge.relay.FieldEdges;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Futures;
import io.hereabouts.bridge.security.RefusalLog;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.ClientDirectory;
import io.hereabouts.bridge.session.SessionService;
import io.hereabouts.edgeapi.ClientInfo;
import io.hereabouts.edgeapi.Diagnosis;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.EdgePage;
import io.hereabouts.edgeapi.EdgeSummary;
import io.hereabouts.edgeapi.Pruning;
import io.hereabouts.edgeapi.SubscriptionInfo;
import io.hereabouts.edgeapi.Unrecognized;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.Route;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.security.AccessControl;
import io.hereabouts.security.Audit;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP routes by which operators inspect an edge and disconnect its clients (docs/reference/http-api.md). Every
 * route needs {@link Permission#ADMINISTER}, except that users may look up their own clients. Thread-safe.
 */
public final class EdgeRoutes {

    private static final Logger AUDIT = LoggerFactory.getLogger(Audit.LOGGER);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Set<String> OF_PUBLICATION = Set.of("topic", "entity", "location", "geofence", "payload");

    private interface Handler {
        @Nullable
        Object answer(Caller caller, Map<String, String> parameters);
    }

    private final HealthCheck health;
    private final EdgeMetrics metrics;
    private final EdgeId id;
    private final Optional<AccessControl> access;
    private final HttpAuthenticator authenticator;
    private final RefusalLog refusals;
    private final SessionService sessions;
    private final ClientReports clients;
    private final UnrecognizedMessages unrecognized;
    private final RuleProblems ruleProblems;
    private final RetainedRoutes retained;
    private final Optional<FieldEdges> fieldEdges;

    /** The limit on concurrent requests, which keeps some threads of the endpoint free for health checks. */
    private final Shares answering = new Shares("requests", 24, Duration.ZERO);

    public EdgeRoutes(
            HealthCheck health,
            EdgeConfig config,
            EdgeMetrics metrics,
            Security security,
            SessionService sessions,
            ClientReports clients,
            UnrecognizedMessages unrecognized,
            RuleProblems ruleProblems,
            RetainedRoutes retained,
            Optional<FieldEdges> fieldEdges) {
        this.health = health;
        this.metrics = metrics;
        this.id = config.edge();
        this.access = security.access();
        this.authenticator = new HttpAuthenticator(access, security.audit());
        this.refusals = security.refusals();
        this.sessions = sessions;
        this.clients = clients;
        this.unrecognized = unrecognized;
        this.ruleProblems = ruleProblems;
        this.retained = retained;
        this.fieldEdges = fieldEdges;
    }

    /**
     * Adds the routes to an HTTP endpoint.
     *
     * @param address the {@code host:port} at which other processes reach the endpoint
     */
    public void serve(OpsEndpoint endpoint, String address) {
        endpoint.serve("GET", "/edge", List.of("edge"), route((caller, query) -> summary(caller, address)));
        endpoint.serve(
                "GET",
                "/clients",
                Stream.concat(
                                Stream.of("edge", "q", "limit", "after", "id"),
                                OF_PUBLICATION.stream().sorted())
                        .toList(),
                route((caller, query) -> query.containsKey("id") ? client(caller, query) : list(caller, query)));
        endpoint.serve(
                "GET", "/subscriptions", List.of("edge", "client", "limit", "after"), route(this::subscriptions));
        endpoint.serve("GET", "/devices/unrecognized", List.of("edge"), route((caller, query) -> unrecognized(caller)));
        endpoint.serve(
                "GET",
                "/retained",
                List.of("edge", "filter", "entity", "bbox", "limit", "after"),
                route(retained::list));
        endpoint.serve(
                "DELETE",
                "/retained",
                List.of("edge", "filter", "entity", "without-entity", "dry-run", "replay", "after"),
                route(retained::clear));
        List<String> ofClient = List.of("edge", "id");
        endpoint.serve(
                "POST", "/clients/disconnect", ofClient, route((caller, query) -> disconnect(caller, query, false)));
        endpoint.serve("DELETE", "/clients", ofClient, route((caller, query) -> disconnect(caller, query, true)));
        endpoint.serve(
                "POST",
                "/clients/prune",
                List.of("edge", "user", "prefix", "offline-for", "dry-run", "after"),
                route(this::prune));
    }

    private Route route(Handler handler) {
        return request -> {
            // The caller takes the address from an edge's lease, and may reach a different edge there. That happens if
            // the intended edge has stopped, or if it listens on the loopback interface of another host.
            if (!request.parameters().getOrDefault("edge", id.value()).equals(id.value())) {
                throw new HttpStatusException(
                        421,
                        "edge " + id
                                + " answers at that address instead; check that each edge has its"
                                + " own http.host and http.port");
            }
            Caller caller = authenticator.authenticate(request.authorization(), request.address());
            if (caller.user().isEmpty()) {
                caller.require(Permission.ADMINISTER);
            }
            Shares.Permit permit = answering.acquire(caller.owner());
            try (permit) {
                return handler.answer(caller, request.parameters());
            }
        };
    }

    private EdgeSummary summary(Caller caller, String address) {
        caller.require(Permission.ADMINISTER);
        List<String> reasons = health.dead().map(List::of).orElseGet(health::notReady);
        return new EdgeSummary(
                id.value(),
                address,
                reasons.isEmpty() ? "ready" : "not ready",
                reasons,
                access.isPresent(),
                access.flatMap(AccessControl::refusal).orElse(null),
                access.flatMap(AccessControl::clientIdOverlap).orElse(null),
                metrics.value("connections"),
                metrics.value("sessions"),
                metrics.value("subscriptions"),
                metrics.value("queued"),
                metrics.total("published"),
                metrics.total("delivered"),
                metrics.value("lag"),
                metrics.drops(),
                sessions.directory()
                        .withPrefix(UplinkProtocol.CLIENT_PREFIX)
                        .map(this::fieldEdge)
                        .toList(),
                refusals.recent(),
                ruleProblems.list());
    }

    private EdgeSummary.Field fieldEdge(ClientDirectory.Entry session) {
        return new EdgeSummary.Field(
                session.client().substring(UplinkProtocol.CLIENT_PREFIX.length()),
                id.value(),
                session.connected(),
                fieldEdges.flatMap(all -> all.backlog(session.client())).orElse(null));
    }

    private EdgePage<ClientInfo> list(Caller caller, Map<String, String> query) {
        caller.require(Permission.ADMINISTER);
        return clients.list(id, query.getOrDefault("q", ""), Paging.parse(query));
    }

    private EdgePage<SubscriptionInfo> subscriptions(Caller caller, Map<String, String> query) {
        String client = query.get("client");
        requireOwnOrAdminister(caller, Optional.ofNullable(client).flatMap(sessions.directory()::find));
        return clients.subscriptions(id, client, Paging.parse(query), Disclosure.to(caller));
    }

    private EdgePage<Unrecognized> unrecognized(Caller caller) {
        caller.require(Permission.ADMINISTER);
        List<Unrecognized> all = unrecognized.list();
        return new EdgePage<>(all.size(), AnswerBudget.ofPage(JsonMappers.PLAIN).take(all.stream()), null);
    }

    private Diagnosis client(Caller caller, Map<String, String> query) {
        String client = clientId(query);
        Optional<ClientDirectory.Entry> session = sessions.directory().find(client);
        requireOwnOrAdminister(caller, session);
        Map<String, String> publication = new HashMap<>(query);
        publication.keySet().retainAll(OF_PUBLICATION);
        return clients.diagnose(session.orElseThrow(() -> unknown(client)), publication, Disclosure.to(caller));
    }

    /**
     * Requires that the session belongs to the caller, or that the caller is an administrator. A missing session causes
     * the same error as another user's session, so that the caller cannot find out which client ids exist.
     */
    private static void requireOwnOrAdminister(Caller caller, Optional<ClientDirectory.Entry> session) {
        Optional<String> owner = session.map(found -> found.remote().user()).filter(user -> !user.isEmpty());
        if (owner.isEmpty() || !owner.equals(caller.user())) {
            caller.require(Permission.ADMINISTER);
        }
    }

    private @Nullable Void disconnect(Caller caller, Map<String, String> query, boolean endsSession) {
        caller.require(Permission.ADMINISTER);
        String client = clientId(query);
        if (!Futures.await(sessions.disconnect(client, endsSession), TIMEOUT, "disconnect a client")) {
            throw unknown(client);
        }
        AUDIT.warn(
                "{} client={} by user={}",
                endsSession ? "ended session" : "disconnected",
                Audit.quoted(client),
                Audit.quoted(caller.user().orElse("")));
        return null;
    }

    private Pruning.Batch prune(Caller caller, Map<String, String> query) {
        caller.require(Permission.ADMINISTER);
        Pruning pruning = Pruning.parse(query);
        var pruned = sessions.prune(pruning, query.getOrDefault("after", "")).thenApply(batch -> {
            if (batch.sessions() > 0 && !pruning.isDryRun()) {
                AUDIT.warn(
                        "ended sessions={} selection={} by user={}",
                        batch.sessions(),
                        Audit.quoted(pruning.toString()),
                        Audit.quoted(caller.user().orElse("")));
            }
            return batch;
        });
        return Futures.await(pruned, TIMEOUT, "delete sessions");
    }

    private static String clientId(Map<String, String> query) {
        return Optional.ofNullable(query.get("id"))
                .orElseThrow(() -> new HttpStatusException(400, "expected ?id=CLIENT"));
    }

    private HttpStatusException unknown(String client) {
        return Futures.await(sessions.unreadable(client), TIMEOUT, "look up a client")
                .map(cause -> new HttpStatusException(
                        409,
                        "the session of client '" + client + "' is kept, but cannot be read: " + cause.getMessage()))
                .orElseGet(() ->
                        new HttpStatusException(404, "edge " + id + " has no session of client '" + client + "'"));
    }
}
