package io.hereabouts.world.postgis;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.hereabouts.runtime.release.Release;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldUnavailableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Properties;
import java.util.function.BooleanSupplier;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.MigrationInfo;

/**
 * A connection pool that runs work in database transactions. It retries the work after a conflict or a lost connection,
 * so the work must be safe to repeat. Thread-safe.
 */
final class Transactions implements AutoCloseable {

    private static final int CONFLICT_ATTEMPTS = 5;
    private static final Duration NETWORK_SLACK = Duration.ofSeconds(3);

    /** Begins the description of a migration that stamps the database, such as {@code V7__needs_hereabouts_6.0.0}. */
    private static final String STAMP = "needs hereabouts ";

    private final PostgisConnection target;
    private final HikariDataSource pool;

    private Transactions(PostgisConnection target, HikariDataSource pool) {
        this.target = target;
        this.pool = pool;
    }

    /**
     * Migrates the schema, and then opens the connection pool.
     *
     * @param limit the timeout of each statement in {@link #read} and {@link #readInAutoCommit}
     * @throws IllegalStateException if the database needs a newer release
     */
    static Transactions open(PostgisConnection target, Duration limit) throws WorldUnavailableException {
        try {
            Flyway schema = schema(target);
            for (MigrationInfo migration : schema.info().applied()) {
                Release.after(STAMP, migration.getDescription())
                        .ifPresent(stamp -> stamp.requireFor(target.toString()));
            }
            schema.migrate();
        } catch (FlywayException e) {
            throw new WorldUnavailableException("cannot prepare the schema in " + target + ": " + e.getMessage(), e);
        }
        return opened(target, limit);
    }

    /** Returns a Flyway instance that is configured with the migrations of the schema {@code hereabouts}. */
    static Flyway schema(PostgisConnection target) {
        return Flyway.configure()
                .dataSource(target.dataSource(target.driverProperties()))
                .locations("classpath:io/hereabouts/world/postgis/migration")
                .schemas("hereabouts")
                .placeholderReplacement(false)
                .connectRetries(0)
                .load();
    }

    /**
     * Opens the connection pool without migrating the schema, which must be up to date.
     *
     * @param limit the timeout of each statement in {@link #read} and {@link #readInAutoCommit}, or zero for no timeout
     */
    static Transactions opened(PostgisConnection target, Duration limit) {
        HikariConfig config = new HikariConfig();
        config.setMaximumPoolSize(target.connections());
        config.setConnectionTimeout(target.connectTimeout().toMillis());
        config.setValidationTimeout(Math.min(1000, target.connectTimeout().toMillis()));
        config.setAutoCommit(false);
        // All reading transactions need this isolation level, and setting it each time would cost a round trip.
        config.setTransactionIsolation("TRANSACTION_REPEATABLE_READ");
        config.setIsolateInternalQueries(true);
        config.setPoolName("hereabouts-world");
        config.setInitializationFailTimeout(-1);
        Properties properties = target.driverProperties();
        if (!limit.isZero()) {
            // The server's statement timeout does not help if the server no longer responds at all.
            properties.setProperty(
                    "socketTimeout", Long.toString(limit.plus(NETWORK_SLACK).toSeconds()));
        }
        config.setDataSource(target.dataSource(properties));
        // These settings are made once per connection, because an extra statement costs as much as a small resolution.
        // They are made with SQL, because a connection pooler may reject or ignore connection options. JIT compilation
        // and custom plans are off, because they take longer than most resolutions.
        config.setConnectionInitSql(
                "SET jit = off; SET plan_cache_mode = force_generic_plan; SET statement_timeout = " + limit.toMillis());
        return new Transactions(target, new HikariDataSource(config));
    }

    private enum Mode {
        READ,
        READ_IN_AUTO_COMMIT,
        READ_WITHOUT_TIMEOUT,
        WRITE
    }

    /** The work to run on a database connection. It may be run several times. */
    interface Work<T> {
        T run(Connection connection) throws SQLException, UnresolvableException;
    }

    /**
     * Runs read-only work in a transaction that sees one snapshot. Each statement is subject to the statement timeout.
     */
    <T> T read(Work<T> work) throws WorldUnavailableException, UnresolvableException, StatementTimeoutException {
        return run(work, Mode.READ, () -> true);
    }

    /**
     * Runs read-only work in auto-commit mode, which saves the round trip that ends a transaction. The work may start a
     * transaction by calling {@link Connection#setAutoCommit}.
     */
    <T> T readInAutoCommit(Work<T> work)
            throws WorldUnavailableException, UnresolvableException, StatementTimeoutException {
        return run(work, Mode.READ_IN_AUTO_COMMIT, () -> true);
    }

    /**
     * Runs read-only work in a transaction that sees one snapshot, without the statement timeout.
     *
     * @param isRepeatable tells after a failure whether the work may be run again
     */
    <T> T readWithoutTimeout(BooleanSupplier isRepeatable, Work<T> work)
            throws WorldUnavailableException, UnresolvableException, StatementTimeoutException {
        return run(work, Mode.READ_WITHOUT_TIMEOUT, isRepeatable);
    }

    /**
     * Runs work in a transaction without the statement timeout, and commits it. If the connection is lost, the work is
     * repeated even if the first commit has succeeded, so the work must be idempotent.
     */
    <T> T write(Work<T> work) throws WorldUnavailableException, UnresolvableException, StatementTimeoutException {
        return run(work, Mode.WRITE, () -> true);
    }

    private <T> T run(Work<T> work, Mode mode, BooleanSupplier isRepeatable)
            throws WorldUnavailableException, UnresolvableException, StatementTimeoutException {
        int conflicts = 0;
        int lost = 0;
        while (true) {
            try {
                return attempt(work, mode);
            } catch (SQLException e) {
                switch (SqlState.of(e)) {
                    case CONFLICT -> {
                        if (++conflicts == CONFLICT_ATTEMPTS || !isRepeatable.getAsBoolean()) {
                            throw unavailable("conflicts with other writers", e);
                        }
                    }
                    case CONNECTION_LOST -> {
                        // After a restart of the server, every pooled connection may be dead, so each one is allowed to
                        // fail.
                        if (++lost > target.connections() || !isRepeatable.getAsBoolean()) {
                            throw unavailable("connection lost", e);
                        }
                    }
                    case UNAVAILABLE -> throw unavailable("no connection", e);
                    case TIMED_OUT -> throw new StatementTimeoutException(e);
                    default -> throw unrecoverable(e);
                }
            }
        }
    }

    private RuntimeException unrecoverable(SQLException e) throws WorldUnavailableException {
        if (pool.isClosed() || e.getCause() instanceof InterruptedException) {
            throw unavailable("interrupted", e);
        }
        return new UnexpectedSqlException(e);
    }

    private <T> T attempt(Work<T> work, Mode mode) throws SQLException, UnresolvableException {
        try (Connection connection = pool.getConnection()) {
            try {
                connection.setReadOnly(mode != Mode.WRITE);
                connection.setAutoCommit(mode == Mode.READ_IN_AUTO_COMMIT);
                if (mode == Mode.WRITE) {
                    // A writer that has waited for another writer's lock must see that writer's changes.
                    connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
                }
                if (mode == Mode.READ_WITHOUT_TIMEOUT || mode == Mode.WRITE) {
                    withoutLimit(connection);
                }
                T result = work.run(connection);
                if (!connection.getAutoCommit()) {
                    connection.commit();
                }
                return result;
            } catch (SQLException | UnresolvableException | RuntimeException e) {
                rollBack(connection, e);
                if (mode == Mode.WRITE && e instanceof SQLException sql && SqlState.isReadOnly(sql)) {
                    // After a failover, the pool may be connected to a standby. New connections look the host up again.
                    pool.getHikariPoolMXBean().softEvictConnections();
                }
                throw e;
            }
        }
    }

    /**
     * Lifts the statement timeout and the network timeout for the current transaction. The pool restores the network
     * timeout when the connection is returned.
     */
    private static void withoutLimit(Connection connection) throws SQLException {
        connection.setNetworkTimeout(Runnable::run, 0);
        try (Statement statement = connection.createStatement()) {
            statement.execute("SET LOCAL statement_timeout TO DEFAULT");
        }
    }

    private static void rollBack(Connection connection, Exception cause) {
        try {
            if (!connection.getAutoCommit()) {
                connection.rollback();
            }
        } catch (SQLException e) {
            cause.addSuppressed(e);
        }
    }

    private WorldUnavailableException unavailable(String what, SQLException e) {
        String why = pool.isClosed() ? "closed" : what;
        return new WorldUnavailableException(
                "world in " + target + " is unavailable, " + why + ": " + e.getMessage(), e);
    }

    @Override
    public void close() {
        pool.close();
    }
}
