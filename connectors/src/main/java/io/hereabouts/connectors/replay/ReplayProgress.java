package io.hereabouts.connectors.replay;

import java.nio.file.Path;

/**
 * Receives the progress and the problems of a replay. The methods are called on the replaying thread, and must return
 * quickly.
 */
public interface ReplayProgress {

    ReplayProgress SILENT = new ReplayProgress() {};

    /**
     * Reports a line that could not be converted into a publication, and was skipped.
     *
     * @param line the line number in the file, starting at 1
     * @param reason a description of the error, for the user
     */
    default void badLine(Path file, long line, String reason) {}

    /** Reports a file that is empty, truncated or malformed. Its rows before the damage are still published. */
    default void damagedFile(Path file, String problem) {}

    /** Reports a warning about a row. The row is still published. */
    default void warning(Path file, long line, RowWarning warning) {}

    /** Reports the number of rows that have been read for sorting so far. Nothing is sent during this phase. */
    default void sorting(long rows) {}

    /**
     * Reports that the replay has to wait, so that it does not delay live publications.
     *
     * @param cause what the replay is waiting for, such as {@code the trackers}
     */
    default void waiting(String cause) {}

    /**
     * Reports that a publication was passed to the sink.
     *
     * @param sent the total number of publications sent so far
     * @param eventTime the event time of this publication, in milliseconds since 1970-01-01T00:00Z
     */
    default void sent(long sent, long eventTime) {}
}
