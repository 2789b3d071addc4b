package io.hereabouts.world.postgis;

import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.Set;

/**
 * A classification of database errors by their SQLSTATE (PostgreSQL manual, appendix A), which determines whether an
 * operation is retried. An SQLSTATE that is not listed here indicates a bug in Hereabouts.
 */
enum SqlState {
    /** The transaction conflicted with another transaction, and can be retried. */
    CONFLICT,
    /**
     * The connection was lost. The transaction can be retried on another connection, because the server may be back.
     */
    CONNECTION_LOST,
    /** No connection can be established, or the server cannot do the work. An immediate retry does not help. */
    UNAVAILABLE,
    /** The statement was canceled, normally by the statement timeout that Hereabouts sets. */
    TIMED_OUT,
    /** An unexpected error, which indicates a bug and is not retried. */
    BUG;

    /** The SQLSTATEs serialization_failure and deadlock_detected. */
    private static final Set<String> CONFLICTS = Set.of("40001", "40P01");
    /**
     * The SQLSTATEs connection_exception, connection_does_not_exist, connection_failure, admin_shutdown,
     * crash_shutdown, and cannot_connect_now (the server is starting).
     */
    private static final Set<String> LOST = Set.of("08000", "08003", "08006", "57P01", "57P02", "57P03");
    /**
     * The SQLSTATEs sqlclient_unable_to_establish_sqlconnection, server_rejected_connection, too_many_connections,
     * out_of_memory, disk_full, read_only_sql_transaction (the server is a standby), invalid_password,
     * invalid_authorization, and invalid_catalog_name.
     */
    private static final Set<String> UNABLE =
            Set.of("08001", "08004", "53300", "53200", "53100", "25006", "28P01", "28000", "3D000");

    /** Returns whether the failure is a read_only_sql_transaction, with which a standby refuses a write. */
    static boolean isReadOnly(SQLException e) {
        return "25006".equals(e.getSQLState());
    }

    static SqlState of(SQLException e) {
        String state = e.getSQLState() == null ? "" : e.getSQLState();
        if (e instanceof SQLTransientConnectionException) {
            return UNAVAILABLE;
        }
        if (CONFLICTS.contains(state)) {
            return CONFLICT;
        }
        if (LOST.contains(state)) {
            return CONNECTION_LOST;
        }
        if (UNABLE.contains(state)) {
            return UNAVAILABLE;
        }
        return state.equals("57014") ? TIMED_OUT : BUG;
    }
}
