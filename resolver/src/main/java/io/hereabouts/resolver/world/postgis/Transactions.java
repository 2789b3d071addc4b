package io.hereabouts.resolver.world.postgis;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.hereabouts.resolver.world.UnresolvableException;
import io.hereabouts.resolver.world.WorldUnavailableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Properties;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;

/**
 * Runs work in transactions on pooled connections, and retries it where that can help. So work must have no effects
 * outside the database. Thread-safe.
 */
final class Transactions implements AutoCloseable {

    private static final int CONFLICT_ATTEMPTS = 5;
    private static final Duration NETWORK_SLACK = Duration.ofSeconds(3);

    private final PostgisConnection target;
    private final HikariDataSource pool;

    private Transactions(PostgisConnection target, HikariDataSource pool) {
        this.target = target;
        this.pool = pool;
    }

    /**
     * Migrates the schema, then opens the pool.
     *
     * @param limit how long a statement that reads may take
     */
    static Transactions open(PostgisConnection target, Duration limit) throws WorldUnavailableException {
        try {
            schema(target).migrate();
        } catch (FlywayException e) {
            throw new WorldUnavailableException("cannot prepare the schema in " + target + ": " + e.getMessage(), e);
        }
        return opened(target, limit);
    }

    /** The schema as it should be. */
    static Flyway schema(PostgisConnection target) {
        return Flyway.configure()
                .dataSource(target.dataSource(properties(target)))
                .locations("classpath:io/hereabouts/resolver/world/postgis/migration")
                .schemas("hereabouts")
                .placeholderReplacement(false)
                .connectRetries(0)
                .load();
    }

    /** Opens the pool on a schema that is as it should be; a limit of 0 is none. */
    static Transactions opened(PostgisConnection target, Duration limit) {
        HikariConfig config = new HikariConfig();
        config.setMaximumPoolSize(target.connections());
        config.setConnectionTimeout(target.connectTimeout().toMillis());
        config.setValidationTimeout(Math.min(1000, target.connectTimeout().toMillis()));
        config.setAutoCommit(false);
        // all transactions that read need this, and setting it for each would cost a round trip
        config.setTransactionIsolation("TRANSACTION_REPEATABLE_READ");
        config.setIsolateInternalQueries(true);
        config.setPoolName("hereabouts-world");
        config.setInitializationFailTimeout(-1);
        Properties properties = properties(target);
        if (!limit.isZero()) {
            // where the database no longer answers at all, its own timeout does not help
            properties.setProperty(
                    "socketTimeout", Long.toString(limit.plus(NETWORK_SLACK).toSeconds()));
        }
        config.setDataSource(target.dataSource(properties));
        // Set once for each connection, since a statement for each resolution costs as much as a small resolution. Set
        // by SQL, since a pooler in between refuses options of the connection, or ignores them. Resolutions are short:
        // to compile one, or to plan it anew for its parameters, takes longer than to run it.
        config.setConnectionInitSql(
                "SET jit = off; SET plan_cache_mode = force_generic_plan; SET statement_timeout = " + limit.toMillis());
        return new Transactions(target, new HikariDataSource(config));
    }

    /** How all connections to the database are made. */
    static Properties properties(PostgisConnection target) {
        Properties properties = new Properties();
        properties.setProperty(
                "connectTimeout",
                Long.toString(Math.max(1, target.connectTimeout().toSeconds())));
        properties.setProperty("tcpKeepAlive", "true");
        properties.setProperty("ApplicationName", "hereabouts");
        return properties;
    }

    private enum Mode {
        READ,
        READ_ONCE,
        READ_MUCH,
        WRITE
    }

    /** What is done in a transaction. */
    interface Work<T> {
        T run(Connection connection) throws SQLException, UnresolvableException;
    }

    /** Reads in one snapshot, each statement no longer than the limit. */
    <T> T read(Work<T> work) throws WorldUnavailableException, UnresolvableException, StatementTimeoutException {
        return run(work, Mode.READ);
    }

    /**
     * Reads without a transaction, which spares the round trip that ends one. Work may begin one by
     * {@link Connection#setAutoCommit}.
     */
    <T> T readOnce(Work<T> work) throws WorldUnavailableException, UnresolvableException, StatementTimeoutException {
        return run(work, Mode.READ_ONCE);
    }

    /** Reads in one snapshot, however long it takes. */
    <T> T readMuch(Work<T> work) throws WorldUnavailableException, UnresolvableException, StatementTimeoutException {
        return run(work, Mode.READ_MUCH);
    }

    /**
     * Writes and commits. If the connection is lost, the work is done again, even if its first commit did get through.
     * So it must do no harm to do it twice.
     */
    <T> T write(Work<T> work) throws WorldUnavailableException, UnresolvableException, StatementTimeoutException {
        return run(work, Mode.WRITE);
    }

    private <T> T run(Work<T> work, Mode mode)
            throws WorldUnavailableException, UnresolvableException, StatementTimeoutException {
        int conflicts = 0;
        int lost = 0;
        while (true) {
            try {
                return attempt(work, mode);
            } catch (SQLException e) {
                switch (SqlState.of(e)) {
                    case CONFLICT -> {
                        if (++conflicts == CONFLICT_ATTEMPTS) {
                            throw unavailable("conflicts with other writers", e);
                        }
                    }
                    case CONNECTION_LOST -> {
                        // every pooled connection may be from before a restart
                        if (++lost > target.connections()) {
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
                connection.setAutoCommit(mode == Mode.READ_ONCE);
                if (mode == Mode.WRITE) {
                    // a writer that waited for another one must see what that one wrote
                    connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
                }
                if (mode == Mode.READ_MUCH || mode == Mode.WRITE) {
                    withoutLimit(connection);
                }
                T result = work.run(connection);
                if (!connection.getAutoCommit()) {
                    connection.commit();
                }
                return result;
            } catch (SQLException | UnresolvableException | RuntimeException e) {
                rollBack(connection, e);
                throw e;
            }
        }
    }

    /** Lifts the time limits for this transaction; the pool restores that of the network. */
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
