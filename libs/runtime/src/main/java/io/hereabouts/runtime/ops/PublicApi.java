package io.hereabouts.runtime.ops;

import java.io.IOException;

/**
 * An HTTP API that answers all paths below one prefix of an {@link OpsEndpoint}, and requires no credentials.
 * Implementations must be thread-safe.
 */
@FunctionalInterface
public interface PublicApi {

    /** The maximum size in bytes of a request body. A longer body may be passed on incompletely. */
    int MAX_BODY_BYTES = 64 << 10;

    /** An HTTP response, whose body is sent as UTF-8. */
    record Answer(int status, String contentType, String body) {}

    /**
     * Answers a request. The implementation must limit how many requests block at the same time, because the health
     * checks use the same threads.
     *
     * @param method the HTTP method; a HEAD request is passed as {@code GET}
     * @param path the decoded path, without the prefix
     * @param body the request body, which the implementation must reject if it exceeds {@link #MAX_BODY_BYTES}
     */
    Answer answer(String method, String path, byte[] body) throws IOException;
}
