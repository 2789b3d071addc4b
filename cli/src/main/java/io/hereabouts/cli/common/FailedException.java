package io.hereabouts.cli.common;

/** Something outside did not work out: exit code 1. */
public final class FailedException extends Exception {

    private static final long serialVersionUID = 1L;

    public FailedException(String message) {
        super(message);
    }
}
