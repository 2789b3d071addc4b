package io.hereabouts.bridge.config;

/** A file of rules is invalid and is not used. The message has line and reason of everything that is wrong. */
public final class InvalidFileException extends Exception {
    private static final long serialVersionUID = 1L;

    InvalidFileException(String message) {
        super(message, null, false, false);
    }
}
