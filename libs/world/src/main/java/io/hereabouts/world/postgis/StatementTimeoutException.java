package io.hereabouts.world.postgis;

import java.sql.SQLException;

/** Thrown if an SQL statement exceeds the statement timeout that Hereabouts has set for it. */
final class StatementTimeoutException extends Exception {

    private static final long serialVersionUID = 1L;

    StatementTimeoutException(SQLException cause) {
        super(cause);
    }
}
