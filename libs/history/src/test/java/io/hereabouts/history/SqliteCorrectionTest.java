package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConnection;

class SqliteCorrectionTest extends CorrectionContract {

    SqliteCorrectionTest() {
        super(new SqliteHistoryTest());
    }

    @Test
    void shouldDoNoMoreWorkForABatchOfASecondReplayIfTheReplayIsLonger() throws Exception {
        long ofShort = stepsOfOneBatch(40);
        clear();

        assertThat(stepsOfOneBatch(800)).isLessThan(ofShort * 3 / 2);
    }

    /** Counts the steps of SQLite's virtual machine, which include the rows that a search passes over. */
    private long stepsOfOneBatch(int visits) throws Exception {
        replayLongTripAndItsStart(visits);
        var steps = new AtomicLong();
        history.database.write(sql -> {
            Connection connection = sql.connection().unwrap(SQLiteConnection.class);
            ProgressHandler.setHandler(connection, 1, new ProgressHandler() {
                @Override
                protected int progress() {
                    steps.incrementAndGet();
                    return 0;
                }
            });
            try {
                continueLongTrip(sql, visits);
            } finally {
                ProgressHandler.clearHandler(connection);
            }
        });
        return steps.get();
    }
}
