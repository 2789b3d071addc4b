package io.hereabouts.runtime.http;

/** Thrown to reject an HTTP request with an error status. The message is sent to the client. */
public final class HttpStatusException extends RuntimeException {

    private final int status;

    /**
     * Creates an exception for an error response.
     *
     * @param status the HTTP status code, from 400 to 599
     */
    public HttpStatusException(int status, String message) {
        super(message);
        this.status = status;
    }

    public int status() {
        return status;
    }
}
