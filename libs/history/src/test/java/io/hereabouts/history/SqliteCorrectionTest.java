package io.hereabouts.history;

class SqliteCorrectionTest extends CorrectionContract {

    SqliteCorrectionTest() {
        super(new SqliteHistoryTest());
    }
}
