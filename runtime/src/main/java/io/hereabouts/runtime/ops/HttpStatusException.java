package io.hereabouts.runtime.ops;

/** Refuses an HTTP request. The message is meant for whoever has sent it. */
public final class HttpStatusException extends RuntimeException {

    private final int status;

    /** @param status 400 to 599 */
    public HttpStatusException(int status, String message) {
        super(message);
        this.status = status;
    }

    public int status() {
        return status;
    }
}
