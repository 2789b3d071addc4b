package io.hereabouts.world.postgis;

import java.sql.SQLException;

/**
 * Thrown if the database rejects a statement with an SQLSTATE that {@link SqlState} does not list. This indicates a
 * bug.
 */
final class UnexpectedSqlException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    UnexpectedSqlException(SQLException cause) {
        super("SQLSTATE " + cause.getSQLState() + ": " + cause.getMessage(), cause);
    }
}
