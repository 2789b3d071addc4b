package io.hereabouts.console.http;

import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.runtime.http.ErrorCode;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.security.Permission;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.filter.FilterBuilder.TooLargeException;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpResponseException;
import java.time.Duration;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry to which each feature of the console adds its endpoints. It authenticates each request, limits the
 * number of concurrent requests, and turns results and exceptions into JSON responses.
 */
public final class Routes {

    /** The path of the fallback route, which matches every request that no other route matches. */
    public static final String ANY_PATH = "/*";

    /** The beginning of the paths to which devices post their own payloads. The rest of such a path is a topic name. */
    public static final String PUBLISH_PATH_PREFIX = "/api/publish/";

    /** The path of the stream of a subscription's messages. */
    public static final String LIVE_PATH = "/api/live";

    static final String INTERNAL_ERROR = "internal error, see the console's log";

    private static final Logger LOG = LoggerFactory.getLogger(Routes.class);

    /** The handler of one HTTP method and path. It runs on a thread of the server's pool, and may block. */
    public interface Endpoint {
        /**
         * Handles a request.
         *
         * @return the object to send as JSON with status 200; or null to send 204, unless the endpoint has set another
         *     status itself
         * @throws HttpStatusException to reject the request
         */
        @Nullable
        Object answer(Request request) throws Exception;
    }

    private final RoutesConfig routes;
    private final Logins logins;
    private final IdempotencyKeys keys = new IdempotencyKeys();

    /**
     * Limits the concurrent API requests to 128, so that enough of the server's threads remain for logins and
     * static files.
     */
    private final Shares requests = new Shares("requests", 128, Duration.ZERO);

    /** Publications have a limit of their own, so that operators can use the console while devices wait for Kafka. */
    private final Shares publications = new Shares("publications", 128, Duration.ZERO);

    public Routes(RoutesConfig routes, Logins logins) {
        this.routes = routes;
        this.logins = logins;
        routes.exception(HttpStatusException.class, (e, http) -> refuse(http, e.status(), ErrorBody.of(e)));
        routes.exception(HttpResponseException.class, (e, http) -> refuse(http, e.getStatus(), e.getMessage()));
        routes.exception(
                InvalidDescriptorException.class,
                (e, http) -> refuse(http, 400, ErrorCode.INVALID_DESCRIPTOR, e.getMessage(), e.path()));
        routes.exception(UnresolvableException.class, (e, http) -> {
            ErrorCode code = e.reason() == UnresolvableException.Reason.UNAVAILABLE
                    ? ErrorCode.UNAVAILABLE
                    : ErrorCode.UNRESOLVABLE;
            refuse(http, code.status(), code, e.getMessage(), e.path());
        });
        routes.exception(
                TooLargeException.class, (e, http) -> refuse(http, 422, ErrorCode.UNRESOLVABLE, e.getMessage(), null));
        routes.exception(WorldUnavailableException.class, (e, http) -> refuse(http, 503, e.getMessage()));
        routes.exception(KafkaException.class, (e, http) -> refuse(http, 503, "Kafka: " + e.getMessage()));
        routes.exception(Exception.class, (e, http) -> {
            LOG.error("Failed to answer {} {}", http.method(), http.path(), e);
            refuse(http, 500, INTERNAL_ERROR);
        });
    }

    /** Validates the parameters and the body of every request below {@code path} against an OpenAPI document. */
    public void enforce(String path, ApiDefinition definition) {
        routes.beforeMatched(path + "*", definition);
    }

    /**
     * Adds an endpoint that only callers with the given permission may use.
     *
     * @param path may contain the placeholders <code>{name}</code> for one segment and {@code <name>} for several
     */
    public void add(HandlerType method, String path, Permission permission, Endpoint endpoint) {
        addSelfAuthorizing(method, path, request -> {
            request.caller().require(permission);
            return endpoint.answer(request);
        });
    }

    /**
     * Adds an endpoint without a permission check, so that even anonymous callers reach it. The endpoint must authorize
     * the caller itself, before it parses any input.
     */
    public void addSelfAuthorizing(HandlerType method, String path, Endpoint endpoint) {
        register(method, path, limited(requests, endpoint));
    }

    /** Adds an endpoint for POST that publishes a message. It requires a grant to publish, whatever the topic name. */
    public void addPublishing(String path, Endpoint endpoint) {
        register(HandlerType.POST, path, limited(publications, request -> {
            request.caller().require(request.caller().publishes(), "a grant to publish");
            return endpoint.answer(request);
        }));
    }

    /**
     * Returns an endpoint that a client can retry with the header {@code Idempotency-Key}; see {@link IdempotencyKeys}.
     *
     * @param write returns its answer instead of sending it, and reports each failure by an exception
     */
    public Endpoint idempotent(Endpoint write) {
        return request -> keys.answer(request, write);
    }

    private void register(HandlerType method, String path, Endpoint limited) {
        Handler handler = http -> limited.answer(logins.authenticate(http.status(204)));
        if (method.equals(HandlerType.GET)) {
            addGetAndHead(routes, path, handler);
        } else {
            routes.addHttpHandler(method, path, handler);
        }
    }

    /**
     * Returns an endpoint that holds a permit while it computes its answer and converts it to JSON. The permits thus
     * also limit the memory of answers, so every endpoint with large answers must be limited.
     */
    public static Endpoint limited(Shares permits, Endpoint endpoint) {
        return request -> {
            Shares.Permit permit = permits.acquire(request.caller().owner());
            try (permit) {
                request.send(endpoint.answer(request));
                return null;
            }
        };
    }

    /**
     * Adds a handler, without authentication, for both GET and HEAD. The two methods must return the same status and
     * headers (RFC 9110, 9.3.2), but Javalin by default answers every HEAD request with 200. Jetty omits the body for
     * HEAD.
     */
    public static void addGetAndHead(RoutesConfig routes, String path, Handler handler) {
        routes.get(path, handler);
        routes.head(path, handler);
    }

    private static void refuse(Context http, int status, @Nullable String error) {
        refuse(http, status, ErrorCode.of(status), error, null);
    }

    private static void refuse(
            Context http, int status, ErrorCode code, @Nullable String error, @Nullable String path) {
        refuse(http, status, new ErrorBody(String.valueOf(error), code, path, null, null));
    }

    private static void refuse(Context http, int status, ErrorBody body) {
        if (status == 401) {
            // A challenge for Basic makes a GIS tool or a device send its password. The page's own API must not send
            // the challenge, because the browser would open a dialog.
            boolean isForPage = http.path().startsWith("/api") && !http.path().startsWith(PUBLISH_PATH_PREFIX);
            String basic = isForPage ? "" : "Basic realm=\"hereabouts\", charset=\"UTF-8\", ";
            http.header("WWW-Authenticate", basic + "Bearer realm=\"hereabouts\"");
        }
        http.status(status).json(body);
    }
}
