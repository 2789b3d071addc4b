package io.hereabouts.console.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.bridge.security.Permission;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.resolver.filters.FilterBuilder.TooLargeException;
import io.hereabouts.resolver.world.UnresolvableException;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.runtime.ops.HttpStatusException;
import io.hereabouts.runtime.ops.Shares;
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

/** Where a feature adds its endpoints. Authenticates each request, and turns results and exceptions into JSON. */
public final class Routes {

    /** The path of the route that takes all requests that no other route takes. */
    public static final String ANY_PATH = "/*";

    private static final Logger LOG = LoggerFactory.getLogger(Routes.class);

    /** Answers a request, on a thread that it may block. */
    public interface Endpoint {
        /**
         * @return what is sent as JSON; null for 204, or if it has set a status itself
         * @throws HttpStatusException to refuse
         */
        @Nullable
        Object answer(Request request) throws Exception;
    }

    private final RoutesConfig routes;
    private final Logins logins;

    /** Of Javalin's 250 threads, this leaves enough for logins and static files. */
    private final Shares requests = new Shares("requests", 128, Duration.ZERO);

    public Routes(RoutesConfig routes, Logins logins) {
        this.routes = routes;
        this.logins = logins;
        routes.exception(HttpStatusException.class, (e, http) -> refuse(http, e.status(), e.getMessage(), null));
        routes.exception(HttpResponseException.class, (e, http) -> refuse(http, e.getStatus(), e.getMessage(), null));
        routes.exception(InvalidDescriptorException.class, (e, http) -> refuse(http, 400, e.getMessage(), e.path()));
        routes.exception(UnresolvableException.class, (e, http) -> refuse(http, 422, e.getMessage(), e.path()));
        routes.exception(TooLargeException.class, (e, http) -> refuse(http, 422, e.getMessage(), null));
        routes.exception(WorldUnavailableException.class, (e, http) -> refuse(http, 503, e.getMessage(), null));
        routes.exception(KafkaException.class, (e, http) -> refuse(http, 503, "Kafka: " + e.getMessage(), null));
        routes.exception(Exception.class, (e, http) -> {
            LOG.error("Failed to answer {} {}", http.method(), http.path(), e);
            refuse(http, 500, "internal error, see the console's log", null);
        });
    }

    /** Checks the parameters and the body of each request to an endpoint whose path begins with this one. */
    public void enforce(String path, ApiDefinition definition) {
        routes.beforeMatched(path + "*", definition);
    }

    /** @param path with <code>{name}</code> for one segment, and {@code <name>} for several */
    public void add(HandlerType method, String path, Permission permission, Endpoint endpoint) {
        addSelfAuthorizing(method, path, request -> {
            request.caller().require(permission);
            return endpoint.answer(request);
        });
    }

    /** Adds an endpoint that anonymous callers reach too: it has to authorize them before it parses anything. */
    public void addSelfAuthorizing(HandlerType method, String path, Endpoint endpoint) {
        Handler handler = http -> {
            Request request = logins.authenticate(http.status(204));
            Shares.Permit permit = requests.acquire(request.caller().owner());
            try (permit) {
                Object answer = endpoint.answer(request);
                if (answer != null) {
                    http.status(200).json(answer);
                }
            }
        };
        if (method.equals(HandlerType.GET)) {
            addGetAndHead(routes, path, handler);
        } else {
            routes.addHttpHandler(method, path, handler);
        }
    }

    /**
     * Adds a handler, without authentication, for GET and for HEAD, which must answer alike (RFC 9110, 9.3.2). Jetty
     * leaves out the body. Javalin on its own would answer every HEAD request with 200.
     */
    public static void addGetAndHead(RoutesConfig routes, String path, Handler handler) {
        routes.get(path, handler);
        routes.head(path, handler);
    }

    private static void refuse(Context http, int status, @Nullable String error, @Nullable String path) {
        if (status == 401) {
            // A challenge for Basic makes a GIS tool ask for a password. The page's own API must not send it,
            // because the browser would open a dialog.
            String basic = http.path().startsWith("/api") ? "" : "Basic realm=\"hereabouts\", charset=\"UTF-8\", ";
            http.header("WWW-Authenticate", basic + "Bearer realm=\"hereabouts\"");
        }
        ObjectNode body = Request.JSON.createObjectNode().put("error", error);
        http.status(status).json(path == null ? body : body.put("path", path));
    }
}
