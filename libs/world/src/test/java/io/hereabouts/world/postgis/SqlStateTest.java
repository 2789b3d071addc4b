package io.hereabouts.world.postgis;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SqlStateTest {

    /** The third column is the condition name from appendix A of the PostgreSQL manual. */
    @ParameterizedTest
    @CsvSource({
        "40001, CONFLICT, serialization_failure",
        "40P01, CONFLICT, deadlock_detected",
        "08000, CONNECTION_LOST, connection_exception",
        "08003, CONNECTION_LOST, connection_does_not_exist",
        "08006, CONNECTION_LOST, connection_failure",
        "57P01, CONNECTION_LOST, admin_shutdown",
        "57P02, CONNECTION_LOST, crash_shutdown",
        "57P03, CONNECTION_LOST, cannot_connect_now",
        "08001, UNAVAILABLE, sqlclient_unable_to_establish_sqlconnection",
        "08004, UNAVAILABLE, sqlserver_rejected_establishment_of_sqlconnection",
        "53300, UNAVAILABLE, too_many_connections",
        "53200, UNAVAILABLE, out_of_memory",
        "53100, UNAVAILABLE, disk_full",
        "25006, UNAVAILABLE, read_only_sql_transaction",
        "28P01, UNAVAILABLE, invalid_password",
        "28000, UNAVAILABLE, invalid_authorization_specification",
        "3D000, UNAVAILABLE, invalid_catalog_name",
        "57014, TIMED_OUT, query_canceled",
        "08P01, BUG, protocol_violation",
        "23505, BUG, unique_violation",
        "23514, BUG, check_violation",
        "40002, BUG, transaction_integrity_constraint_violation",
        "42601, BUG, syntax_error",
        "55P03, BUG, lock_not_available",
        "XX000, BUG, internal_error"
    })
    void shouldKnowWhatCanBeTriedAgain(String state, SqlState expected, String name) {
        assertThat(SqlState.of(new SQLException(name, state))).isEqualTo(expected);
    }

    @Test
    void shouldTakeAnUnknownFailureForABug() {
        assertThat(SqlState.of(new SQLException("no state"))).isEqualTo(SqlState.BUG);
    }

    @Test
    void shouldTakeAPoolWithoutConnectionsForADatabaseThatIsAway() {
        assertThat(SqlState.of(new SQLTransientConnectionException("timeout", "40001")))
                .isEqualTo(SqlState.UNAVAILABLE);
    }
}
