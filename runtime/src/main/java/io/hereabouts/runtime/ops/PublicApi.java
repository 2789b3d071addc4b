package io.hereabouts.runtime.ops;

import java.io.IOException;

/** Answers all paths below a prefix of an {@link OpsEndpoint}, without asking for credentials. Thread-safe. */
@FunctionalInterface
public interface PublicApi {

    /** The largest request body that is read completely. */
    int MAX_BODY_BYTES = 64 << 10;

    /** An HTTP response, whose body is sent as UTF-8. */
    record Answer(int status, String contentType, String body) {}

    /**
     * Answers a request. Only a few requests may block at a time, because the health checks need threads too.
     *
     * @param method {@code GET} for a HEAD request too
     * @param path decoded, without the prefix
     * @param body to be refused if it exceeds {@link #MAX_BODY_BYTES}
     */
    Answer answer(String method, String path, byte[] body) throws IOException;
}
