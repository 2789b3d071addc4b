package io.hereabouts.runtime.http;

/** Thrown to reject an HTTP request with an error status. The message is sent to the client. */
public final class HttpStatusException extends RuntimeException {

    private final int status;
    private final ErrorCode code;

    /**
     * Creates an exception for an error response with the general code of its status.
     *
     * @param status the HTTP status code, from 400 to 599
     */
    public HttpStatusException(int status, String message) {
        super(message);
        this.status = status;
        this.code = ErrorCode.of(status);
    }

    /** Creates an exception for an error that programs need to distinguish from other errors with the same status. */
    public HttpStatusException(ErrorCode code, String message) {
        super(message);
        this.status = code.status();
        this.code = code;
    }

    public ErrorCode code() {
        return code;
    }

    public int status() {
        return status;
    }
}
