package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Calls the console's API, and checks each answer against the OpenAPI document that the console serves. */
final class ApiClient {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final URI console;
    private final String[] headers;
    private final JsonNode openApi;

    /**
     * Creates a client, and fetches the OpenAPI document.
     *
     * @param headers the names and values of the headers for every request, at least one pair
     */
    ApiClient(URI console, String... headers) throws IOException {
        this.console = console;
        this.headers = headers;
        try (InputStream in = console.resolve("/api/openapi.json").toURL().openStream()) {
            this.openApi = JSON.readTree(in);
        }
    }

    /** Returns a client that sends one more header. */
    ApiClient with(String name, String value) throws IOException {
        return new ApiClient(
                console,
                Stream.concat(Stream.of(headers), Stream.of(name, value)).toArray(String[]::new));
    }

    /**
     * Sends a request.
     *
     * @param path the path relative to {@code /api/}
     * @param body JSON in which single quotes stand for double quotes
     */
    HttpResponse<InputStream> send(String method, String path, String body) throws Exception {
        return send(method, path, body.replace('\'', '"').getBytes(UTF_8));
    }

    HttpResponse<InputStream> send(String method, String path, byte[] body) throws Exception {
        return HTTP.send(
                HttpRequest.newBuilder(console.resolve("/api/" + path).normalize())
                        .headers(headers)
                        .method(method, HttpRequest.BodyPublishers.ofByteArray(body))
                        .build(),
                HttpResponse.BodyHandlers.ofInputStream());
    }

    JsonNode expect(int status, String method, String path, String body) throws Exception {
        HttpResponse<InputStream> response = send(method, path, body);
        JsonNode answer = JSON.readTree(response.body());
        assertThat(response.statusCode()).as("%s %s: %s", method, path, answer).isEqualTo(status);
        JsonNode responses = openApi.path("paths")
                .propertyStream()
                .filter(each ->
                        response.uri().getRawPath().matches(each.getKey().replaceAll("\\{\\w+}", "[^/]+")))
                .findFirst()
                .orElseThrow()
                .getValue()
                .requiredAt("/" + method.toLowerCase(Locale.ROOT) + "/responses");
        JsonNode documented =
                status < 400 ? responses.required(String.valueOf(status)) : openApi.at("/components/responses/Error");
        return status == 204 ? answer : valid(documented.requiredAt("/content/application~1json/schema"), answer);
    }

    /** Reads a live stream up to the first line that contains this text, and returns that line as validated JSON. */
    JsonNode line(BufferedReader stream, String text) throws IOException {
        return valid(
                openApi.requiredAt("/components/schemas/LiveLine"),
                JSON.readTree(stream.lines()
                        .limit(40)
                        .filter(each -> each.contains(text))
                        .findFirst()
                        .orElseThrow()));
    }

    BufferedReader live(String body) throws Exception {
        var stream = new BufferedReader(
                new InputStreamReader(send("POST", "live", body).body(), UTF_8));
        line(stream, "subscribed");
        return stream;
    }

    private JsonNode valid(JsonNode schema, JsonNode answer) {
        ObjectNode root = schema.deepCopy();
        root.set("components", openApi.get("components"));
        assertThat(SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
                        .getSchema(root.toString())
                        .validate(answer.toString(), InputFormat.JSON))
                .isEmpty();
        return answer;
    }

    /** Returns the items of a list from all pages of a query, which must have a parameter already. */
    List<JsonNode> allPages(String query, String list) throws Exception {
        List<JsonNode> all = new ArrayList<>();
        String after = "";
        while (true) {
            JsonNode page = expect(200, "GET", query + "&limit=500" + after, "");
            page.path(list).forEach(all::add);
            if (!page.hasNonNull("next")) {
                return all;
            }
            after = "&after=" + URLEncoder.encode(page.path("next").asText(), StandardCharsets.UTF_8);
        }
    }
}
