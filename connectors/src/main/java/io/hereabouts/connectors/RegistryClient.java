package io.hereabouts.connectors;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * A client of a user's schema registry that implements the REST API of Confluent Schema Registry. Responses are not
 * cached. Thread-safe.
 */
public final class RegistryClient {

    private static final String MEDIA_TYPE = "application/vnd.schemaregistry.v1+json";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** The registry's error codes for an unknown subject, an unknown version and an unknown schema. */
    private static final Set<Integer> NOT_FOUND = Set.of(40_401, 40_402, 40_403);

    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(TIMEOUT)
            .build();
    private final String base;
    private final @Nullable String userInfo;

    private RegistryClient(String base, @Nullable String userInfo) {
        this.base = base;
        this.userInfo = userInfo;
    }

    /**
     * Creates a client for the registry at a URL, without contacting the registry.
     *
     * @param url {@code http[s]://[user:password@]host[:port][/path]}
     * @throws IllegalArgumentException if the URL is malformed. The message does not quote the URL, because it may
     *     contain a password.
     */
    public static RegistryClient at(String url) {
        String expected = "expected a URL such as http://registry:8081 or https://user:password@registry/path,"
                + " with @ : / ? # % in a password percent-encoded";
        try {
            URI uri = new URI(url);
            if (uri.getHost() == null || !List.of("http", "https").contains(String.valueOf(uri.getScheme()))) {
                throw new IllegalArgumentException(expected);
            }
            if ((uri.getRawPath() + uri.getRawQuery() + uri.getRawFragment()).contains("@")) {
                // The password contains an unencoded / ? or #, so the credentials were parsed as the host.
                throw new IllegalArgumentException(expected);
            }
            String port = uri.getPort() < 0 ? "" : ":" + uri.getPort();
            String path = uri.getRawPath().replaceAll("/+$", "");
            return new RegistryClient(uri.getScheme() + "://" + uri.getHost() + port + path, uri.getUserInfo());
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(expected);
        }
    }

    /**
     * Checks that a schema registry answers at the URL. Without this check, a wrong URL could be mistaken for a
     * registry that lacks the requested schemas.
     */
    public void check() throws ConnectorException, InterruptedException {
        requireSuccess(send("/schemas/types", null));
    }

    /** Returns the registry as a dependency for health checks, which is probed with {@link #check}. */
    public Dependency dependency() {
        return new Dependency("the schema registry", () -> {
            try {
                check();
                return List.of();
            } catch (ConnectorException e) {
                return List.of(String.valueOf(e.getMessage()));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return List.of("interrupted");
            }
        });
    }

    /**
     * Registers a schema under a subject, and returns the id of the schema. The schema is looked up first, so no write
     * permission is needed if it is already registered.
     */
    public int register(String subject, Schema schema) throws ConnectorException, InterruptedException {
        String path = subject(subject);
        JsonNode body = JsonMappers.PLAIN.createObjectNode().put("schema", schema.toString());
        Answer known = send(path, body);
        return requireSuccess(known.isSuccess() ? known : send(path + "/versions", body))
                .path("id")
                .asInt();
    }

    /**
     * Returns the registry's entry for a schema id, with the fields {@code schema}, {@code schemaType} and
     * {@code references}. Returns empty if the id is unknown.
     */
    public Optional<JsonNode> schema(int id) throws ConnectorException, InterruptedException {
        return find("/schemas/ids/" + id);
    }

    /** Returns the entry for the GUID of a schema, as {@link #schema(int)} does for an id. */
    public Optional<JsonNode> schema(UUID guid) throws ConnectorException, InterruptedException {
        return find("/schemas/guids/" + guid);
    }

    /**
     * Returns the registry's entry for a schema that another schema refers to, or empty if the registry does not have
     * it.
     *
     * @param reference an element of the array {@code references} of the referring entry
     */
    public Optional<JsonNode> referenced(JsonNode reference) throws ConnectorException, InterruptedException {
        return find(subject(reference.path("subject").asText()) + "/versions/"
                + reference.path("version").asInt());
    }

    private Optional<JsonNode> find(String path) throws ConnectorException, InterruptedException {
        Answer answer = send(path, null);
        return NOT_FOUND.contains(answer.body().path("error_code").asInt())
                ? Optional.empty()
                : Optional.of(requireSuccess(answer));
    }

    private static String subject(String name) {
        return "/subjects/" + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    }

    private record Answer(String path, int status, JsonNode body) {
        boolean isSuccess() {
            return status == 200 && body.isContainerNode();
        }
    }

    private JsonNode requireSuccess(Answer answer) throws ConnectorException {
        if (!answer.isSuccess()) {
            throw new ConnectorException("Schema registry at " + base + " answered " + answer.path() + " with HTTP "
                    + answer.status() + ": "
                    + answer.body()
                            .path("message")
                            .asText("expected Confluent's API, and credentials that it accepts"));
        }
        return answer.body();
    }

    /** Sends a POST request with the body, or a GET request if the body is null. */
    private Answer send(String path, @Nullable JsonNode body) throws ConnectorException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(base + path)).timeout(TIMEOUT).header("Accept", MEDIA_TYPE);
        if (body != null) {
            request.header("Content-Type", MEDIA_TYPE).POST(HttpRequest.BodyPublishers.ofString(body.toString()));
        }
        if (userInfo != null) {
            request.header(
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(userInfo.getBytes(StandardCharsets.UTF_8)));
        }
        try {
            HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
            return new Answer(path, response.statusCode(), parse(response.body()));
        } catch (IOException e) {
            throw new ConnectorException("Schema registry at " + base + " does not answer: " + e);
        }
    }

    private static JsonNode parse(String body) {
        try {
            return JsonMappers.PLAIN.readTree(body);
        } catch (JsonProcessingException e) {
            return JsonMappers.PLAIN.missingNode();
        }
    }
}
