package io.hereabouts.edgeapi;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.schemas.json.JsonMappers;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP client for the administration endpoint of one edge. Immutable.
 *
 * @param id the id of the edge that is expected at the address; null to accept any edge
 * @param address {@code host:port}; empty if the edge has not published an address
 * @param isSilent whether the edge has stopped renewing its lease. No request is sent to a silent edge, because its
 *     address may belong to another process by now.
 */
public record EdgeClient(@Nullable EdgeId id, String address, boolean isSilent) {

    private static final int TIMEOUT_SECONDS = 6;
    private static final HttpClient HTTP = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(2))
            .build();

    /**
     * The HTTP response of an edge.
     *
     * @param status the HTTP status; 502 if the edge could not be reached, with the cause in {@code body}
     */
    record Answer(EdgeClient edge, int status, String body) {

        boolean isOk() {
            return status / 100 == 2;
        }

        /**
         * Returns whether the HTTP status means that the request, its credentials or its session are unusable. Every
         * other edge would then refuse the request too.
         */
        boolean isRefusal() {
            return Set.of(400, 401, 403, 409, 429).contains(status);
        }

        void requireOk() {
            if (!isOk()) {
                throw new HttpStatusException(isRefusal() || status == 404 ? status : 502, body);
            }
        }

        <T> T as(TypeReference<T> type) {
            requireOk();
            try {
                return JsonMappers.TOLERANT.readValue(body, type);
            } catch (JsonProcessingException e) {
                throw new HttpStatusException(502, edge.address + " returned a response that is not from an edge");
            }
        }
    }

    /**
     * Returns a client for whichever edge listens at the address.
     *
     * @throws IllegalArgumentException if the address does not have the form {@code host:port}
     */
    public static EdgeClient at(String address) {
        if (!address.matches("([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:.]+]):\\d{1,5}")) {
            throw new IllegalArgumentException("is '" + address + "', expected HOST:PORT");
        }
        return new EdgeClient(null, address, false);
    }

    /**
     * Sends a GET request without credentials, and parses the JSON response. Blocks for at most 6 s.
     *
     * @throws HttpStatusException if the edge does not answer, or answers with an error
     */
    public <T> T get(String path, TypeReference<T> type) {
        return send("GET", path, Map.of(), null).join().as(type);
    }

    String name() {
        return id == null ? address : id.value();
    }

    /** Sends a request. The future never fails: a network error becomes an answer with status 502. */
    CompletableFuture<Answer> send(
            String method, String path, Map<String, String> parameters, @Nullable String authorization) {
        if (isSilent || address.isEmpty()) {
            return CompletableFuture.completedFuture(new Answer(
                    this, 502, isSilent ? "it sends no heartbeats" : "it has not published an HTTP address yet"));
        }
        StringJoiner query = new StringJoiner("&");
        parameters.forEach((name, value) -> query.add(name + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8)));
        if (id != null) {
            query.add("edge=" + id);
        }
        return CompletableFuture.completedFuture("http://" + address + path + "?" + query)
                .thenCompose(url -> {
                    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url))
                            .method(method, HttpRequest.BodyPublishers.noBody())
                            .timeout(Duration.ofSeconds(TIMEOUT_SECONDS));
                    if (authorization != null) {
                        request.header("Authorization", authorization);
                    }
                    return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
                })
                .thenApply(response ->
                        new Answer(this, response.statusCode(), response.body().strip()))
                // The future needs its own timeout, because that of the HTTP client ends when the response's headers
                // arrive.
                .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .exceptionally(e -> new Answer(
                        this,
                        502,
                        address + " does not answer ("
                                + Objects.requireNonNullElse(e.getCause(), e)
                                        .getClass()
                                        .getSimpleName() + ")"));
    }
}
