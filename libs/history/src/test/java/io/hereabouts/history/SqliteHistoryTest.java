package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConnection;

class SqliteHistoryTest extends HistoryContract {

    @Override
    Dialect newDialect(Path directory) {
        return new SqliteDialect(directory.resolve("100% odd? #1/history.db"));
    }

    @Override
    Select bytesOnDisk() {
        return new Select("sum(pgsize)", "dbstat");
    }

    @Test
    void shouldDoNoMoreWorkForAPageOfVisitsIfThereAreMoreVisits(@TempDir Path directory) throws Exception {
        long ofFew = stepsOfSecondPage(directory.resolve("few"), 100);

        assertThat(stepsOfSecondPage(directory.resolve("many"), 5_000)).isLessThan(ofFew * 3 / 2);
    }

    /** Counts the steps of SQLite's virtual machine, which include the rows that a search passes over. */
    private long stepsOfSecondPage(Path directory, int visits) throws Exception {
        var steps = new AtomicLong();
        try (var counted = new HistoryDatabase(newDialect(directory), Duration.ofMinutes(1))) {
            counted.write(sql -> sql.update("""
                    WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ?)
                    INSERT INTO visits (entity, entered, geofence, collection, replayed, exited, arrived)
                    SELECT 'van/' || n, n, 'site/1', 'sites', false, n + 1, n FROM numbers""", visits));
            var history = new HistoryQueries(counted);
            var all = new HistoryQueries.VisitSelection(TimeRange.ALL, null, null, null);
            Cursor middle =
                    history.visits(all, null, visits / 2).items().getLast().cursor();
            var page = counted.read(sql -> {
                Connection connection = sql.connection().unwrap(SQLiteConnection.class);
                ProgressHandler.setHandler(connection, 1, new ProgressHandler() {
                    @Override
                    protected int progress() {
                        steps.incrementAndGet();
                        return 0;
                    }
                });
                return history.visits(sql, all, Cursor.Token.parse(middle.toString()), 10);
            });
            assertThat(page).hasSize(10);
            return steps.get();
        }
    }
}
