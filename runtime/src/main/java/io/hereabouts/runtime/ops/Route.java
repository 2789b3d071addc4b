package io.hereabouts.runtime.ops;

import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Answers one method and path of an {@link OpsEndpoint}. A route may block for a few seconds if it limits the number of
 * such requests by {@link Shares}. Thread-safe.
 */
@FunctionalInterface
public interface Route {

    /**
     * @param parameters of the query, decoded
     * @param authorization the header
     * @param address the IP address that it comes from
     */
    record Request(Map<String, String> parameters, @Nullable String authorization, String address) {}

    /**
     * Returns what is to be sent as JSON; null for 204.
     *
     * @throws HttpStatusException to refuse the request
     * @throws IllegalArgumentException for 400
     * @throws TimeoutException for 503
     */
    @Nullable
    Object answer(Request request) throws TimeoutException;
}
