package io.hereabouts.cli.common;

/**
 * A failure that the user's input did not cause, such as an unreachable server. The command prints the message and
 * exits with code 1.
 */
public final class FailedException extends Exception {

    private static final long serialVersionUID = 1L;

    public FailedException(String message) {
        super(message);
    }

    public FailedException(String message, Throwable cause) {
        super(message, cause);
    }
}
