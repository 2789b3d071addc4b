package io.hereabouts.testkit.postgis;

/** Thrown if no PostGIS server can be found or started. The message gives the reason. */
public final class PostgisMissingException extends Exception {

    private static final long serialVersionUID = 1L;

    PostgisMissingException(String message) {
        super(message);
    }
}
