package io.hereabouts.schemas.ops;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides what each path answers. Thread-safe. */
final class OpsHandler implements HttpHandler {

    private static final Logger LOG = LoggerFactory.getLogger(OpsHandler.class);
    private static final String TEXT = "text/plain; charset=utf-8";
    private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";
    private static final String JSON = "application/json";
    private static final String ID = "id";

    private final PrometheusMeterRegistry registry;
    private final ProcessHealth health;
    private final Map<String, Lookup> lookups = new ConcurrentSkipListMap<>();
    private final Map<String, Supplier<JsonNode>> documents = new ConcurrentSkipListMap<>();

    private record Response(int status, String type, String body) {}

    OpsHandler(PrometheusMeterRegistry registry, ProcessHealth health) {
        this.registry = registry;
        this.health = health;
    }

    void lookUp(String path, Lookup lookup) {
        lookups.put(path, lookup);
    }

    void serve(String path, Supplier<JsonNode> document) {
        documents.put(path, document);
    }

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            boolean head = exchange.getRequestMethod().equals("HEAD");
            Response answer = head || exchange.getRequestMethod().equals("GET")
                    ? answer(exchange.getRequestURI())
                    : new Response(405, TEXT, "expected GET\n");
            byte[] body = answer.body().getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().set("Content-Type", answer.type());
            exchange.getResponseHeaders().set("Cache-Control", "no-store");
            exchange.sendResponseHeaders(answer.status(), head ? -1 : body.length);
            if (!head) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    private Response answer(URI asked) {
        String path = asked.getPath();
        try {
            Lookup lookup = lookups.get(path);
            if (lookup != null) {
                return found(path, lookup, asked.getRawQuery());
            }
            Supplier<JsonNode> document = documents.get(path);
            if (document != null) {
                return new Response(200, JSON, document.get() + "\n");
            }
            return switch (path) {
                case "/metrics" -> new Response(200, PROMETHEUS, registry.scrape());
                case "/health/live" -> json("live", health.live());
                case "/health/ready" -> json("ready", health.ready());
                default ->
                    new Response(
                            404,
                            TEXT,
                            "there are /metrics, /health/live, /health/ready"
                                    + documents.keySet().stream()
                                            .map(known -> ", " + known)
                                            .collect(Collectors.joining())
                                    + lookups.keySet().stream()
                                            .map(known -> ", " + known + "?id=…")
                                            .collect(Collectors.joining())
                                    + "\n");
            };
        } catch (RuntimeException e) {
            LOG.error("{} failed", path, e);
            return new Response(500, TEXT, e + "\n");
        }
    }

    private static Response found(String path, Lookup lookup, @Nullable String query) {
        try {
            Map<String, String> parameters = query == null ? new HashMap<>() : parameters(query);
            String id = parameters.remove(ID);
            if (id == null) {
                return new Response(400, TEXT, "expected " + path + "?" + ID + "=…\n");
            }
            return lookup.of(id, parameters)
                    .map(json -> new Response(200, JSON, json + "\n"))
                    .orElseGet(() -> new Response(404, TEXT, "not found\n"));
        } catch (IllegalArgumentException e) {
            return new Response(400, TEXT, e.getMessage() + "\n");
        } catch (TimeoutException e) {
            return new Response(503, TEXT, e.getMessage() + "\n");
        }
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
