package io.hereabouts.world.postgis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.testkit.postgis.TestPostgis;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class StandbyConnectionsIT {

    @Test
    void shouldReplaceConnectionsThatLeadToAStandby() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        PostgisConnection target = PostgisConnection.of(database.url(), database.user(), database.password());
        try (Transactions transactions = Transactions.opened(target.withConnections(1), Duration.ZERO)) {
            write(transactions, "SET default_transaction_read_only = on");
            assertThatThrownBy(() -> write(transactions, "CREATE TABLE written ()"))
                    .hasMessageContaining("read-only");

            write(transactions, "CREATE TABLE written ()");
        }

        assertThat(database.sql("SELECT count(*) FROM written")).isEqualTo("0");
    }

    private static void write(Transactions transactions, String sql) throws Exception {
        transactions.write(connection -> {
            try (Statement statement = connection.createStatement()) {
                return statement.execute(sql);
            }
        });
    }
}
