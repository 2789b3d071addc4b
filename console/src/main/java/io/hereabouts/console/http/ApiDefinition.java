package io.hereabouts.console.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.QueryParameters;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import io.javalin.router.Endpoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rejects query parameters and request bodies that an OpenAPI document does not declare. The check runs before every
 * endpoint of that API, so an endpoint cannot omit it, and cannot accept an undocumented parameter. Immutable.
 */
public final class ApiDefinition implements Handler {

    private static final String PARAMETERS = ApiDefinition.class.getName() + ".parameters";

    /** @param parameters null if the query is a free-form object, which the endpoint parses itself */
    private record Operation(@Nullable QueryParameters parameters, boolean takesBody) {}

    private static final Operation UNDOCUMENTED = new Operation(QueryParameters.NONE, false);

    private final JsonNode document;
    private final Map<String, Operation> operations = new HashMap<>();

    /**
     * Reads an OpenAPI document from the class path.
     *
     * @param owner a class whose package contains the document as the resource {@code openapi.json}
     */
    public ApiDefinition(Class<?> owner) {
        this.document = read(owner);
        String server = document.at("/servers/0/url").asText();
        String root = server.startsWith("/") ? server : "";
        for (Map.Entry<String, JsonNode> path : document.required("paths").properties()) {
            for (Map.Entry<String, JsonNode> method : path.getValue().properties()) {
                if (method.getValue().has("responses")) {
                    operations.put(
                            key(method.getKey(), root + path.getKey()),
                            new Operation(
                                    parameters(document, path.getValue(), method.getValue()),
                                    method.getValue().has("requestBody")));
                }
            }
        }
    }

    /** Returns the OpenAPI document. The caller must not modify it. */
    public JsonNode document() {
        return document;
    }

    /**
     * Returns the first value of each query parameter. The request must already have been validated by {@link #handle}.
     */
    static Map<String, String> parameters(Context http) {
        return Objects.requireNonNull(http.attribute(PARAMETERS));
    }

    @Override
    public void handle(Context http) {
        Endpoint endpoint = http.endpoints().matchedHttpEndpoint();
        if (endpoint == null || endpoint.path.equals(Routes.ANY_PATH)) {
            return;
        }
        HandlerType method = endpoint.method.equals(HandlerType.HEAD) ? HandlerType.GET : endpoint.method;
        Operation operation = operations.getOrDefault(key(method.name(), endpoint.path), UNDOCUMENTED);
        QueryParameters declared = operation.parameters();
        http.attribute(PARAMETERS, declared == null ? Map.of() : declared.parse(http.queryString()));
        if (!operation.takesBody()
                && http.req().getAttribute(HttpServer.BODY) instanceof byte[] body
                && body.length > 0) {
            throw new HttpStatusException(
                    400, "body: " + http.method() + " " + http.path() + " does not accept a body");
        }
    }

    /**
     * Returns a lookup key for a method and a path. Each placeholder becomes {@code *}, because Javalin writes a
     * placeholder for several segments as {@code <id>}, whereas OpenAPI always uses braces.
     */
    private static String key(String method, String path) {
        return method.toUpperCase(Locale.ROOT) + " "
                + path.replaceAll("[{<]\\w+[>}]", "*").replaceFirst("/$", "");
    }

    private static @Nullable QueryParameters parameters(JsonNode document, JsonNode path, JsonNode operation) {
        List<JsonNode> inQuery = Stream.of(path, operation)
                .flatMap(each -> each.path("parameters").valueStream())
                .map(each -> each.has("$ref")
                        ? document.requiredAt(each.get("$ref").asText().substring(1))
                        : each)
                .filter(each -> each.path("in").asText().equals("query"))
                .toList();
        if (inQuery.stream().anyMatch(each -> each.at("/schema/type").asText().equals("object"))) {
            return null;
        }
        return new QueryParameters(
                inQuery.stream().map(each -> each.path("name").asText()).toList(),
                inQuery.stream()
                        .filter(each -> each.at("/schema/type").asText().equals("array")
                                && each.path("explode").asBoolean(true))
                        .map(each -> each.path("name").asText())
                        .collect(Collectors.toSet()));
    }

    private static JsonNode read(Class<?> owner) {
        try (InputStream in = owner.getResourceAsStream("openapi.json")) {
            return Request.JSON.readTree(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
