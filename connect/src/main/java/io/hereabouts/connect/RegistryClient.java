package io.hereabouts.connect;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.runtime.ops.Dependency;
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
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * A client of a user's schema registry, by the REST API of Confluent's. That company's own client is not on Maven
 * Central. Caches nothing. Thread-safe.
 */
public final class RegistryClient {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String MEDIA_TYPE = "application/vnd.schemaregistry.v1+json";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** The error codes for an unknown subject, version and schema. */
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
     * A client that has not asked anything yet.
     *
     * @param url {@code http[s]://[user:password@]host[:port][/path]}
     * @throws IllegalArgumentException if it is not; the message does not quote it, for the password's sake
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
                // a part of the password has been taken for the host
                throw new IllegalArgumentException(expected);
            }
            String port = uri.getPort() < 0 ? "" : ":" + uri.getPort();
            String path = uri.getRawPath().replaceAll("/+$", "");
            return new RegistryClient(uri.getScheme() + "://" + uri.getHost() + port + path, uri.getUserInfo());
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(expected);
        }
    }

    /** Throws unless a registry answers, so that a wrong URL is not taken for unknown schemas. */
    void check() throws ConnectorException, InterruptedException {
        requireSuccess(send("/schemas/types", null));
    }

    /** The registry, as {@link #check} asks it. */
    Dependency dependency() {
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

    /** The id of the schema under the subject. Looks it up first, which needs no permission to write. */
    int register(String subject, Schema schema) throws ConnectorException, InterruptedException {
        String path = subject(subject);
        JsonNode body = JSON.createObjectNode().put("schema", schema.toString());
        Answer known = send(path, body);
        return requireSuccess(known.isSuccess() ? known : send(path + "/versions", body))
                .path("id")
                .asInt();
    }

    /** The registry's entry: {@code schema}, {@code schemaType} and {@code references}; empty for an unknown id. */
    Optional<JsonNode> schema(int id) throws ConnectorException, InterruptedException {
        return find("/schemas/ids/" + id);
    }

    /** The entry that one of the {@code references} of another names; empty if it is gone. */
    Optional<JsonNode> referenced(JsonNode reference) throws ConnectorException, InterruptedException {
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

    /** A POST if there is a body, else a GET. */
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
            return JSON.readTree(body);
        } catch (JsonProcessingException e) {
            return JSON.missingNode();
        }
    }
}
