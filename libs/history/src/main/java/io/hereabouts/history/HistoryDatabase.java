package io.hereabouts.history;

import com.google.common.util.concurrent.Uninterruptibles;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.hereabouts.history.HistoryException.Reason;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.world.postgis.PostgisConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransactionRollbackException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.flywaydb.core.api.FlywayException;

/**
 * The database that stores the history. The first transaction connects to it and creates the tables, so a process
 * starts even if the database does not work. Queries and the recorder have separate connection pools, so that neither
 * can starve the other. Thread-safe.
 */
public final class HistoryDatabase implements AutoCloseable {

    /** The maximum number of concurrent queries. A further query waits for a connection. */
    public static final int QUERY_CONNECTIONS = 6;

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);
    private static final String READ_ONLY_TRANSACTION = "25006";
    private static final Duration MIGRATION_WAIT = Duration.ofSeconds(20);

    interface Query<T> {
        T run(Sql sql) throws SQLException;
    }

    interface Update {
        void run(Sql sql) throws SQLException;
    }

    private final Dialect dialect;
    private final Duration queryTimeout;
    private final HikariDataSource readers;
    private final HikariDataSource writers;
    private final Lock migration = new ReentrantLock();
    private volatile boolean isMigrated;

    HistoryDatabase(Dialect dialect, Duration queryTimeout) {
        this.dialect = dialect;
        this.queryTimeout = queryTimeout;
        HikariConfig forQueries = dialect.readers(queryTimeout);
        forQueries.setMaximumPoolSize(QUERY_CONNECTIONS);
        this.readers = pool("hereabouts-history-queries", forQueries);
        this.writers = pool("hereabouts-history-recorder", dialect.writers());
    }

    /** Returns the history in the schemas {@code history} and {@code history_data}, which processes can share. */
    public static HistoryDatabase postgis(PostgisConnection connection) {
        return new HistoryDatabase(new PostgisDialect(connection), QUERY_TIMEOUT);
    }

    /** Returns the history in the SQLite file {@code history.db} of a directory, which need not exist yet. */
    public static HistoryDatabase embedded(Path directory) {
        return embedded(directory, QUERY_TIMEOUT);
    }

    /** Like {@link #embedded(Path)}, with another deadline for queries. */
    public static HistoryDatabase embedded(Path directory, Duration queryTimeout) {
        return new HistoryDatabase(new SqliteDialect(directory.resolve("history.db")), queryTimeout);
    }

    private static HikariDataSource pool(String name, HikariConfig config) {
        config.setPoolName(name);
        config.setMinimumIdle(0);
        config.setInitializationFailTimeout(-1);
        return new HikariDataSource(config);
    }

    /** Returns whether several processes can use this database, so that their recorders divide the partitions. */
    public boolean isShared() {
        return dialect instanceof PostgisDialect;
    }

    /** Runs a query that sees one snapshot of the tables, and that has a deadline. It may run several times. */
    <T> T read(Query<T> query) throws HistoryException {
        migrate();
        long deadline = System.nanoTime() + queryTimeout.toNanos();
        try {
            return transaction(readers, () -> System.nanoTime() - deadline > 0, sql -> runOnSnapshot(query, sql));
        } catch (HistoryException e) {
            String advice = "the query takes more than " + queryTimeout.toSeconds() + " s; choose a shorter time range";
            throw e.reason() == Reason.TIMED_OUT ? new HistoryException(e.reason(), advice, e) : e;
        }
    }

    /** Takes a new snapshot whenever a segment expires during the query, unless the same table is missing again. */
    private <T> T runOnSnapshot(Query<T> query, Sql sql) throws SQLException {
        Set<String> failures = new HashSet<>();
        while (true) {
            try {
                dialect.beginRead(sql);
                return query.run(sql);
            } catch (SQLException e) {
                if (!dialect.isDroppedTable(e) || !failures.add(e.toString())) {
                    throw e;
                }
                sql.connection().rollback();
            }
        }
    }

    void write(Update update) throws HistoryException {
        var _ = writeAndGet(sql -> {
            update.run(sql);
            return true;
        });
    }

    <T> T writeAndGet(Query<T> update) throws HistoryException {
        migrate();
        return transaction(writers, () -> false, sql -> {
            dialect.beginWrite(sql);
            return update.run(sql);
        });
    }

    private <T> T transaction(HikariDataSource pool, BooleanSupplier isOverdue, Query<T> work) throws HistoryException {
        try (Connection connection = pool.getConnection()) {
            Sql sql = new Sql(connection, dialect, isOverdue);
            try {
                T result = work.run(sql);
                dialect.commit(sql);
                return result;
            } catch (SQLException | RuntimeException | Error e) {
                rollBack(pool, sql);
                throw e;
            }
        } catch (SQLException e) {
            if (READ_ONLY_TRANSACTION.equals(e.getSQLState())) {
                // After a failover, the pool may be connected to a standby. New connections look the host up again.
                pool.getHikariPoolMXBean().softEvictConnections();
            }
            throw failure(reasonOf(e), e);
        }
    }

    private static void rollBack(HikariDataSource pool, Sql sql) {
        try {
            sql.update("ROLLBACK");
        } catch (SQLException e) {
            pool.evictConnection(sql.connection());
        }
    }

    private void migrate() throws HistoryException {
        if (isMigrated) {
            return;
        }
        if (!Uninterruptibles.tryLockUninterruptibly(migration, MIGRATION_WAIT)) {
            throw new HistoryException(Reason.UNAVAILABLE, "the tables in " + dialect + " are not ready yet", null);
        }
        try {
            if (!isMigrated) {
                dialect.migrate();
                isMigrated = true;
            }
        } catch (FlywayException | IOException e) {
            throw failure(Reason.UNAVAILABLE, e);
        } finally {
            migration.unlock();
        }
    }

    private Reason reasonOf(SQLException failure) {
        if (failure instanceof SQLTimeoutException) {
            return Reason.TIMED_OUT;
        }
        return failure instanceof SQLTransactionRollbackException ? Reason.CONFLICT : dialect.classify(failure);
    }

    private HistoryException failure(Reason reason, Exception cause) {
        Throwable root = Causes.rootOf(cause);
        String message = dialect + " has failed: " + (root instanceof SQLException ? root.getMessage() : root);
        return new HistoryException(reason, message, cause);
    }

    @Override
    public void close() {
        readers.close();
        writers.close();
    }
}
