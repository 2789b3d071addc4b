package io.hereabouts.world.postgis;

import io.hereabouts.world.WorldUnavailableException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Lets only one process at a time move a system into a database. It is an advisory lock on a connection of its own, so
 * PostgreSQL releases it when the process is killed. Not thread-safe.
 */
public final class MoveLock implements AutoCloseable {

    private static final int CHECK_SECONDS = 10;

    private final Connection connection;

    private MoveLock(Connection connection) {
        this.connection = connection;
    }

    /**
     * Locks the database without waiting.
     *
     * @throws IllegalStateException if another process has the lock
     */
    public static MoveLock acquire(PostgisConnection target) throws WorldUnavailableException {
        try {
            Connection connection = target.dataSource(target.driverProperties()).getConnection();
            try (Statement statement = connection.createStatement();
                    ResultSet row =
                            statement.executeQuery("SELECT pg_try_advisory_lock(hashtext('hereabouts.move'))")) {
                if (row.next() && row.getBoolean(1)) {
                    return new MoveLock(connection);
                }
                throw new IllegalStateException(
                        "another process is moving a system to " + target + "; start again when it has finished");
            } catch (SQLException | RuntimeException e) {
                connection.close();
                throw e;
            }
        } catch (SQLException e) {
            throw new WorldUnavailableException("cannot lock " + target + " for the move: " + e.getMessage(), e);
        }
    }

    /**
     * Waits up to 10 s for the database to confirm the lock.
     *
     * @throws IllegalStateException if the connection was cut, so that another process may have taken the lock
     */
    public void requireHeld() {
        try {
            if (connection.isValid(CHECK_SECONDS)) {
                return;
            }
        } catch (SQLException e) {
            throw new IllegalStateException("cannot check the lock of the move: " + e.getMessage(), e);
        }
        throw new IllegalStateException("the move to PostGIS has stopped, and has lost nothing: the connection that"
                + " keeps other processes out of the database was cut; start again to repeat it");
    }

    @Override
    public void close() throws WorldUnavailableException {
        try {
            connection.close();
        } catch (SQLException e) {
            throw new WorldUnavailableException("cannot release the lock of the move: " + e.getMessage(), e);
        }
    }
}
