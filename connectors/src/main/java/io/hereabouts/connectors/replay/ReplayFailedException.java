package io.hereabouts.connectors.replay;

/** Thrown when a replay stops before the end of its files. */
public final class ReplayFailedException extends Exception {

    private static final long serialVersionUID = 1L;

    private final transient ReplayReport report;

    ReplayFailedException(String message, ReplayReport report, Throwable cause) {
        super(message + " (" + report + ")", cause);
        this.report = report;
    }

    /** Returns the counts of the replay up to the failure. */
    public ReplayReport report() {
        return report;
    }
}
