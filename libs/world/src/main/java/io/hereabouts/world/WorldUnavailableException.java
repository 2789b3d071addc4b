package io.hereabouts.world;

/**
 * Thrown if the world model cannot be read or changed at the moment, because its database is down, starting or
 * unreachable. The request itself is not at fault, so the caller can retry it later.
 */
public final class WorldUnavailableException extends Exception {

    private static final long serialVersionUID = 1L;

    public WorldUnavailableException(String message) {
        super(message);
    }

    public WorldUnavailableException(String message, Throwable cause) {
        super(message, cause);
    }
}
