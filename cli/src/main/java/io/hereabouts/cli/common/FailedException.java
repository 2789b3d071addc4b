package io.hereabouts.cli.common;

/** A command failed for an external reason: exit code 1. */
public final class FailedException extends Exception {

    private static final long serialVersionUID = 1L;

    public FailedException(String message) {
        super(message);
    }
}
