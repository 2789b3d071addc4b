package io.hereabouts.runtime.http;

import org.jspecify.annotations.Nullable;

/** Thrown to reject an HTTP request with an error status. The message is sent to the client. */
public final class HttpStatusException extends RuntimeException {

    private final int status;
    private final ErrorCode code;
    private final @Nullable String field;

    /**
     * Creates an exception for an error response with the general code of its status.
     *
     * @param status the HTTP status code, from 400 to 599
     */
    public HttpStatusException(int status, String message) {
        this(status, message, null);
    }

    /** @param field the parameter or the field of the body whose value is at fault */
    public HttpStatusException(int status, String message, @Nullable String field) {
        super(message);
        this.field = field;
        this.status = status;
        this.code = ErrorCode.of(status);
    }

    /** Creates an exception for an error that programs need to distinguish from other errors with the same status. */
    public HttpStatusException(ErrorCode code, String message) {
        super(message);
        this.status = code.status();
        this.code = code;
        this.field = null;
    }

    public @Nullable String field() {
        return field;
    }

    public ErrorCode code() {
        return code;
    }

    public int status() {
        return status;
    }
}
