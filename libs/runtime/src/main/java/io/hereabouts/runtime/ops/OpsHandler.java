package io.hereabouts.runtime.ops;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.QueryParameters;
import io.hereabouts.runtime.ops.PublicApi.Answer;
import io.hereabouts.schemas.json.JsonMappers;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches the requests of an {@link OpsEndpoint} to the metrics, the health checks, the routes and the mounted APIs.
 * Thread-safe.
 *
 * <p>Unlike the console, this class does not use Javalin. Javalin would add more than 800 classes to the start of every
 * process, and expects all routes before it starts, whereas health checks are answered before the routes exist.
 */
final class OpsHandler extends Handler.Abstract {

    private static final Logger LOG = LoggerFactory.getLogger(OpsHandler.class);
    private static final String TEXT = "text/plain; charset=utf-8";
    private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";
    private static final String JSON = "application/json";
    private static final Pattern LOCAL_OR_LITERAL = Pattern.compile("(localhost|[0-9.]+|\\[[0-9a-f:]+])(:\\d+)?");

    private final SharedAnswer metrics;
    private final SharedAnswer readiness;
    private final ProcessHealth health;
    private final boolean isLoopback;

    /** The routes, keyed by method and path, such as {@code GET /clients}. */
    private final Map<String, Served> routes = new ConcurrentSkipListMap<>();

    private final Map<String, PublicApi> apisByPrefix = new ConcurrentSkipListMap<>();

    private record Served(QueryParameters parameters, Route route) {}

    /**
     * A response that concurrent requests share. A request that arrives while the response is being computed receives
     * the same result, so any number of requests occupies only one thread.
     */
    private static final class SharedAnswer {
        private final Supplier<Answer> answer;
        private @Nullable CompletableFuture<Answer> pending;

        SharedAnswer(Supplier<Answer> answer) {
            this.answer = answer;
        }

        synchronized CompletableFuture<Answer> get(Executor threads) {
            if (pending == null || pending.isDone()) {
                pending = CompletableFuture.supplyAsync(answer, threads);
            }
            return pending;
        }
    }

    OpsHandler(PrometheusMeterRegistry registry, ProcessHealth health, boolean isLoopback) {
        this.isLoopback = isLoopback;
        this.health = health;
        this.metrics = new SharedAnswer(() -> new Answer(200, PROMETHEUS, registry.scrape()));
        this.readiness = new SharedAnswer(() -> json("ready", health.ready()));
    }

    void serve(String method, String path, QueryParameters parameters, Route route) {
        routes.put(method + " " + path, new Served(parameters, route));
    }

    void mount(String prefix, PublicApi api) {
        apisByPrefix.put(prefix, api);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        String method = request.getMethod().equals("HEAD") ? "GET" : request.getMethod();
        String path = Objects.requireNonNullElse(request.getHttpURI().getDecodedPath(), "");
        CompletableFuture<Answer> answer = switch (method + " " + path) {
            case "GET /metrics" -> metrics.get(request.getContext());
            case "GET /health/ready" -> readiness.get(request.getContext());
            default -> CompletableFuture.completedFuture(answer(method, path, request));
        };
        var _ = answer.exceptionally(e -> failed(request, e)).thenAccept(ready -> send(ready, response, callback));
        return true;
    }

    private static void send(Answer answer, Response response, Callback callback) {
        response.setStatus(answer.status());
        response.getHeaders()
                .put("Content-Type", answer.contentType())
                .put("X-Content-Type-Options", "nosniff")
                .put("Cache-Control", "no-store");
        if (answer.status() == 401) {
            response.getHeaders().put("WWW-Authenticate", "Basic realm=\"hereabouts\", charset=\"UTF-8\"");
        }
        Content.Sink.write(response, true, answer.body(), callback);
    }

    private Answer answer(String method, String path, Request request) {
        try {
            if (method.equals("GET") && path.equals("/health/live")) {
                return json("live", health.live());
            }
            Served served = routes.get(method + " " + path);
            if (served != null) {
                return answer(served, request);
            }
            for (var api : apisByPrefix.entrySet()) {
                if (path.startsWith(api.getKey())) {
                    byte[] body = (byte[]) request.getAttribute(HttpServer.BODY);
                    return api.getValue()
                            .answer(method, path.substring(api.getKey().length()), body);
                }
            }
            String known = routes.keySet().stream().map(each -> ", " + each).collect(Collectors.joining());
            return new Answer(
                    method.equals("GET") ? 404 : 405,
                    TEXT,
                    "unknown path or method; available: /metrics, /health/live, /health/ready" + known + "\n");
        } catch (RuntimeException | IOException e) {
            return failed(request, e);
        }
    }

    private static Answer failed(Request request, Throwable failure) {
        LOG.error("{} failed", request.getHttpURI().getPath(), failure);
        return new Answer(500, TEXT, failure + "\n");
    }

    private Answer answer(Served served, Request request) {
        if (isFromWebPage(request.getHeaders())) {
            return new Answer(
                    403,
                    TEXT,
                    "requests from web pages are refused: send no Origin header, and a Host header"
                            + " that names this server\n");
        }
        if (request.getAttribute(HttpServer.BODY) instanceof byte[] body && body.length > 0) {
            return new Answer(400, TEXT, "body: is not accepted; put the parameters into the URL\n");
        }
        try {
            Object answer = served.route()
                    .answer(new Route.Request(
                            served.parameters().parse(request.getHttpURI().getQuery()),
                            request.getHeaders().get("Authorization"),
                            ((InetSocketAddress) request.getConnectionMetaData().getRemoteSocketAddress())
                                    .getAddress()
                                    .getHostAddress()));
            return answer == null
                    ? new Answer(204, TEXT, "")
                    : new Answer(200, JSON, new String(AnswerBudget.write(JsonMappers.PLAIN, answer), UTF_8) + "\n");
        } catch (HttpStatusException e) {
            return new Answer(e.status(), TEXT, e.getMessage() + "\n");
        } catch (IllegalArgumentException e) {
            return new Answer(400, TEXT, e.getMessage() + "\n");
        } catch (TimeoutException e) {
            return new Answer(503, TEXT, e.getMessage() + "\n");
        }
    }

    /**
     * Returns whether a web page in a browser has sent the request. Browsers add {@code Origin} to all requests except
     * GET and HEAD. On a loopback address, a domain name in {@code Host} indicates a DNS rebinding attack.
     */
    private boolean isFromWebPage(HttpFields headers) {
        String host = headers.get("Host");
        return headers.contains("Origin")
                || (isLoopback
                        && host != null
                        && !LOCAL_OR_LITERAL.matcher(host).matches());
    }

    private static Answer json(String kind, List<Health> components) {
        boolean healthy = components.stream().allMatch(Health::isHealthy);
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        body.put(kind, healthy);
        ArrayNode list = body.putArray("components");
        for (Health component : components) {
            ObjectNode entry = list.addObject();
            entry.put("component", component.component());
            entry.put("state", component.state().toString());
            ArrayNode reasons = entry.putArray("reasons");
            component.reasons().forEach(reasons::add);
        }
        return new Answer(healthy ? 200 : 503, JSON, body + "\n");
    }
}
