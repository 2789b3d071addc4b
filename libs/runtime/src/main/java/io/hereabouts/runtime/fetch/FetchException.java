package io.hereabouts.runtime.fetch;

import java.io.IOException;
import java.time.Duration;

/** Thrown if an {@link HttpResource} cannot be fetched. The message is meant for the user, and contains no key. */
public final class FetchException extends IOException {

    private static final long serialVersionUID = 1L;

    private final Duration retryAfter;
    private final int status;

    FetchException(String message) {
        this(message, 0, Duration.ZERO);
    }

    FetchException(String message, int status, Duration retryAfter) {
        super(message);
        this.status = status;
        this.retryAfter = retryAfter;
    }

    /** Returns a copy whose message says how many pages had been fetched. */
    FetchException after(int pages) {
        return new FetchException("after page " + pages + ", " + getMessage(), status, retryAfter);
    }

    boolean isBadRequest() {
        return status == 400;
    }

    /** Returns how long the server has asked to wait (RFC 9110, section 10.2.3); zero if it has not asked. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
