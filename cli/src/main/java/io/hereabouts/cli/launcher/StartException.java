package io.hereabouts.cli.launcher;

/** Thrown when a stack or a component fails to start. The message names the step and the cause. */
public final class StartException extends Exception {

    private static final long serialVersionUID = 1L;

    StartException(String step, Exception cause) {
        super(step + " did not start: " + (cause.getMessage() == null ? cause : cause.getMessage()), cause);
    }
}
