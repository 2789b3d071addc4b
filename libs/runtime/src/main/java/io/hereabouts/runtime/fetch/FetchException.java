package io.hereabouts.runtime.fetch;

import java.io.IOException;
import java.time.Duration;

/** Thrown if an {@link HttpResource} cannot be fetched. The message is meant for the user, and contains no key. */
public final class FetchException extends IOException {

    private static final long serialVersionUID = 1L;

    private final Duration retryAfter;

    FetchException(String message) {
        this(message, Duration.ZERO);
    }

    FetchException(String message, Duration retryAfter) {
        super(message);
        this.retryAfter = retryAfter;
    }

    /** Returns how long the server has asked to wait (RFC 9110, section 10.2.3); zero if it has not asked. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
