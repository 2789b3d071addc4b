package io.hereabouts.history;

import com.zaxxer.hikari.HikariConfig;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The differences between PostGIS and SQLite. All other SQL is the same for both. The {@code toString} of an
 * implementation names its database for error messages. Implementations are immutable.
 */
sealed interface Dialect permits PostgisDialect, SqliteDialect {

    String MIGRATIONS = "classpath:io/hereabouts/history/";

    /** Creates or upgrades the tables. */
    void migrate() throws IOException;

    /** Returns the settings of the connection pool for queries, whose statements must end within the timeout. */
    HikariConfig readers(Duration timeout);

    HikariConfig writers();

    /** Returns the default of {@code history.max-bytes}. The tables must exist. */
    default long defaultMaxBytes() {
        return 20L << 30;
    }

    /** Begins a transaction that only reads, and that should be interrupted when it is overdue. */
    void beginRead(Sql sql) throws SQLException;

    void beginWrite(Sql sql) throws SQLException;

    /** Raises the timeouts of the current transaction, so that it can erase months of a whole fleet. */
    default void allowLongStatements(Sql sql) throws SQLException {}

    void commit(Sql sql) throws SQLException;

    /** Returns the value that the driver stores in a column for times. */
    Object fromTime(Instant time);

    @Nullable
    Instant toTime(ResultSet row, int column) throws SQLException;

    void createSegment(Sql sql, String table) throws SQLException;

    /** Creates a table with the columns of a segment, which has no key, and is in none of the views. */
    void createSegmentOfDuplicates(Sql sql, String table) throws SQLException;

    void dropSegment(Sql sql, String table) throws SQLException;

    /** Returns the name of the hidden column by which a row is found at once, within one statement. */
    String rowId();

    /**
     * Returns a clause that joins each row on its left with the rows of a table that a search finds for that row.
     *
     * @param search what follows {@code WHERE}, which can read the columns on the left and have a {@code LIMIT}
     */
    String joinEach(String table, String search);

    /** Returns a statement that deletes {@code limit} rows that satisfy a condition, or all if there are fewer. */
    String deleteAtMost(int limit, String table, String condition);

    /**
     * Loads messages into a segment in bulk. A message replaces any earlier message with the same key.
     *
     * @return the bytes that the segment and its indexes now take on disk, which are more than 0
     */
    long load(Sql sql, long segmentId, List<Change.Message> messages) throws SQLException;

    /** Returns a condition that is true for every row of a segment, and that lets an index find a range of times. */
    String anyEntity(String table);

    /** Returns whether a query has failed because a table was dropped after its snapshot was taken. */
    default boolean isDroppedTable(SQLException failure) {
        return false;
    }

    HistoryException.Reason classify(SQLException failure);
}
