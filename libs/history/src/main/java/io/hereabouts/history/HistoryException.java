package io.hereabouts.history;

import org.jspecify.annotations.Nullable;

/** Thrown if the database of the history has not carried out a transaction. The message contains no credentials. */
public final class HistoryException extends Exception {

    /** The kinds of failure that callers handle differently. */
    public enum Reason {
        /** The database is unreachable, full or misconfigured. The same transaction can succeed later. */
        UNAVAILABLE,
        /** A query has exceeded its deadline. */
        TIMED_OUT,
        /** The database does not accept a value, so the same transaction would fail again. */
        REFUSED,
        /** Another recorder was writing the same rows. */
        CONFLICT
    }

    private final Reason reason;

    HistoryException(Reason reason, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
