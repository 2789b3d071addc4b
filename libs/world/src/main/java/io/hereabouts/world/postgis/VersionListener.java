package io.hereabouts.world.postgis;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A listener for the notifications (PostgreSQL LISTEN) that announce new world versions. A notification only lets the
 * caller poll earlier, so a lost notification causes a delay but no missed change. The first wait opens a dedicated
 * connection, because a pooled connection would be blocked for the whole wait.
 *
 * <p>Thread-safe. One thread listens at a time, and other waiting threads return when that thread returns.
 */
final class VersionListener implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(VersionListener.class);

    private final PostgisConnection target;
    private final ReentrantLock listening = new ReentrantLock(true);
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile @Nullable Connection connection;
    private boolean failureLogged;

    VersionListener(PostgisConnection target) {
        this.target = target;
    }

    /**
     * Waits until there may be a new world version, but at most for the given number of nanoseconds. May return
     * spuriously.
     */
    void await(long nanos) throws InterruptedException {
        if (listening.tryLock()) {
            try {
                listen(nanos);
            } finally {
                listening.unlock();
            }
        } else if (listening.tryLock(nanos, TimeUnit.NANOSECONDS)) {
            listening.unlock();
        }
    }

    private void listen(long nanos) throws InterruptedException {
        try {
            Connection current = connection;
            if (current == null) {
                connect();
            } else if (!awaitNotification(current, nanos) && !current.isValid(1)) {
                disconnect();
            }
        } catch (SQLException e) {
            if (!failureLogged && !isClosed()) {
                LOG.info("Failed to listen to {}; polling once a second: {}", target, e.getMessage());
                failureLogged = true;
            }
            disconnect();
            closed.await(nanos, TimeUnit.NANOSECONDS);
        }
    }

    private static boolean awaitNotification(Connection current, long nanos) throws SQLException {
        int millis = (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(nanos));
        PGNotification[] heard = current.unwrap(PGConnection.class).getNotifications(millis);
        return heard != null && heard.length > 0;
    }

    /**
     * Opens the connection and runs LISTEN. Versions that were committed earlier cause no notification, so the caller
     * must poll for changes before it waits.
     */
    private void connect() throws SQLException {
        Connection made = target.dataSource(target.driverProperties()).getConnection();
        connection = made;
        try (Statement statement = made.createStatement()) {
            statement.execute("LISTEN hereabouts_world");
        }
        failureLogged = false;
        if (isClosed()) {
            disconnect();
        }
    }

    private void disconnect() {
        Connection old = connection;
        connection = null;
        if (old != null) {
            try {
                old.abort(Runnable::run);
            } catch (SQLException e) {
                LOG.debug("Connection to {} is already closed", target, e);
            }
        }
    }

    boolean isClosed() {
        return closed.getCount() == 0;
    }

    /** Closes the connection, and wakes all waiting threads. */
    @Override
    public void close() {
        closed.countDown();
        disconnect();
    }
}
