package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.mqtt.ReplayedTimes;
import java.sql.Connection;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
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

    @Test
    void shouldFindTheStartOfAReplayWithoutReadingAllOfItsEntities() throws Exception {
        long ofFew = stepsToFindStart(10);
        clear();

        assertThat(stepsToFindStart(1_000)).isLessThan(ofFew * 3 / 2);
    }

    private long stepsToFindStart(int entities) throws Exception {
        List<Change.Period> periods = IntStream.range(0, entities)
                .mapToObj(each -> new Change.Period(
                        "sensor/" + each,
                        periodOf("a", ReplayedTimes.at(5_000 - each), 7_000 + each, 1, null),
                        Instant.EPOCH))
                .toList();
        history.database.write(sql -> ReplayPeriods.store(sql, periods));
        return stepsOf(sql -> assertThat(new ReplayStarts(sql)
                        .extend(ReplayTable.keyOf("a"), ReplayedTimes.at(5_000))
                        .first())
                .isEqualTo(5_001 - entities));
    }

    private long stepsOfOneBatch(int visits) throws Exception {
        replayLongTripAndItsStart(visits);
        return stepsOf(sql -> continueLongTrip(sql, visits));
    }

    /** Counts the steps of SQLite's virtual machine, which include the rows that a search passes over. */
    private long stepsOf(HistoryDatabase.Update work) throws Exception {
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
                work.run(sql);
            } finally {
                ProgressHandler.clearHandler(connection);
            }
        });
        return steps.get();
    }
}
