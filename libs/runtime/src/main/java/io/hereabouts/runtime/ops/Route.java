package io.hereabouts.runtime.ops;

import io.hereabouts.runtime.http.Shares;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The handler for one HTTP method and path of an {@link OpsEndpoint}. A route may block for a few seconds if it uses
 * {@link Shares} to limit the number of concurrent requests. Implementations must be thread-safe.
 */
@FunctionalInterface
public interface Route {

    /**
     * The parts of an HTTP request that a route can use.
     *
     * @param parameters the decoded query parameters
     * @param authorization the value of the {@code Authorization} header, or null if there is none
     * @param address the IP address of the client
     */
    record Request(Map<String, String> parameters, @Nullable String authorization, String address) {}

    /**
     * Handles a request, and returns the object to send as JSON, or null for status 204 (No Content).
     *
     * @throws HttpStatusException to reject the request with a specific status
     * @throws IllegalArgumentException to reject the request with status 400
     * @throws TimeoutException to answer with status 503
     */
    @Nullable
    Object answer(Request request) throws TimeoutException;
}
