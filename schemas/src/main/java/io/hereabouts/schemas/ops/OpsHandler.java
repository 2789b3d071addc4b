package io.hereabouts.schemas.ops;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides what each path answers. Thread-safe. */
final class OpsHandler implements HttpHandler {

    private static final Logger LOG = LoggerFactory.getLogger(OpsHandler.class);
    private static final String TEXT = "text/plain; charset=utf-8";
    private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";
    private static final String JSON = "application/json";
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final Pattern LOCAL_OR_LITERAL = Pattern.compile("(localhost|[0-9.]+|\\[[0-9a-f:]+])(:\\d+)?");

    private final PrometheusMeterRegistry registry;
    private final ProcessHealth health;
    private final boolean isLoopback;

    /** By method and path, such as {@code GET /clients}. */
    private final Map<String, Route> routes = new ConcurrentSkipListMap<>();

    private record Response(int status, String type, String body) {}

    OpsHandler(PrometheusMeterRegistry registry, ProcessHealth health, boolean isLoopback) {
        this.isLoopback = isLoopback;
        this.registry = registry;
        this.health = health;
    }

    void serve(String method, String path, Route route) {
        routes.put(method + " " + path, route);
    }

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            boolean head = exchange.getRequestMethod().equals("HEAD");
            Response answer = answer(head ? "GET" : exchange.getRequestMethod(), exchange);
            byte[] body = head ? new byte[0] : answer.body().getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().set("Content-Type", answer.type());
            exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
            exchange.getResponseHeaders().set("Cache-Control", "no-store");
            if (answer.status() == 401) {
                exchange.getResponseHeaders().set("WWW-Authenticate", "Basic realm=\"hereabouts\", charset=\"UTF-8\"");
            }
            exchange.sendResponseHeaders(answer.status(), body.length == 0 ? -1 : body.length);
            if (body.length > 0) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    private Response answer(String method, HttpExchange exchange) {
        String path = exchange.getRequestURI().getPath();
        try {
            Route route = routes.get(method + " " + path);
            if (route != null) {
                return answer(route, exchange);
            }
            return switch (method + " " + path) {
                case "GET /metrics" -> new Response(200, PROMETHEUS, registry.scrape());
                case "GET /health/live" -> json("live", health.live());
                case "GET /health/ready" -> json("ready", health.ready());
                default ->
                    new Response(
                            method.equals("GET") ? 404 : 405,
                            TEXT,
                            "there are /metrics, /health/live, /health/ready"
                                    + routes.keySet().stream()
                                            .map(known -> ", " + known)
                                            .collect(Collectors.joining()) + "\n");
            };
        } catch (RuntimeException | JsonProcessingException e) {
            LOG.error("{} failed", path, e);
            return new Response(500, TEXT, e + "\n");
        }
    }

    private Response answer(Route route, HttpExchange exchange) throws JsonProcessingException {
        if (isFromWebPage(exchange.getRequestHeaders())) {
            return new Response(
                    403, TEXT, "requests of web pages are refused: expected no Origin, and no foreign Host\n");
        }
        try {
            String query = exchange.getRequestURI().getRawQuery();
            Object answer = route.answer(new Route.Request(
                    query == null || query.isEmpty() ? Map.of() : parameters(query),
                    exchange.getRequestHeaders().getFirst("Authorization"),
                    exchange.getRemoteAddress().getAddress().getHostAddress()));
            return answer == null
                    ? new Response(204, TEXT, "")
                    : new Response(200, JSON, MAPPER.writeValueAsString(answer) + "\n");
        } catch (HttpStatusException e) {
            return new Response(e.status(), TEXT, e.getMessage() + "\n");
        } catch (IllegalArgumentException e) {
            return new Response(400, TEXT, e.getMessage() + "\n");
        } catch (TimeoutException e) {
            return new Response(503, TEXT, e.getMessage() + "\n");
        }
    }

    /** Browsers send Origin with all but GET and HEAD. A domain name that leads to loopback is DNS rebinding. */
    private boolean isFromWebPage(Headers headers) {
        String host = headers.getFirst("Host");
        return headers.containsKey("Origin")
                || (isLoopback
                        && host != null
                        && !LOCAL_OR_LITERAL.matcher(host).matches());
    }

    private static Map<String, String> parameters(String query) {
        Map<String, String> parameters = new HashMap<>();
        for (String parameter : query.split("&", -1)) {
            String[] parts = parameter.split("=", 2);
            if (parts.length < 2
                    || parameters.put(parts[0], URLDecoder.decode(parts[1], StandardCharsets.UTF_8)) != null) {
                throw new IllegalArgumentException("expected one value for '" + parts[0] + "'");
            }
        }
        return parameters;
    }

    private static Response json(String kind, List<Health> components) {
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
        return new Response(healthy ? 200 : 503, JSON, body + "\n");
    }
}
