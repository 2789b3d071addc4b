package io.hereabouts.world.importing;

import java.io.IOException;

/**
 * Thrown if the source of an import, such as a database, cannot be reached at the moment. A later attempt may succeed.
 */
public final class SourceUnavailableException extends IOException {

    private static final long serialVersionUID = 1L;

    public SourceUnavailableException(String message, Throwable cause) {
        super(message, cause);
    }
}
