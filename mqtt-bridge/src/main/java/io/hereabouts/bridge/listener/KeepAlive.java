package io.hereabouts.bridge.listener;

import io.netty.channel.Channel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects a connection on which nothing has arrived for 1.5 times the client's Keep Alive (MQTT 5.0 §3.1.2.10).
 *
 * <p>While backpressure pauses reading, the client's PINGREQ is stuck behind its unread PUBLISH packets. The Keep Alive
 * does not expire then, and PINGRESP packets are sent without waiting for a request. These writes also let TCP detect a
 * dead client. Confined to the connection's event loop.
 */
final class KeepAlive {

    private static final int CHECKS_PER_KEEP_ALIVE = 4;

    private final Channel channel;
    private final ConnectionWriter writer;
    private final long keepAliveNanos;
    private final Runnable expired;
    private final long startedAt;
    private long heardAt;
    private boolean isPaused;
    private boolean hasPausedSinceCheck;
    private @Nullable Future<?> timeout;
    private @Nullable Future<?> pauseCheck;

    /**
     * Starts the timer.
     *
     * @param seconds the client's Keep Alive; with 0, the connection may be idle forever
     */
    KeepAlive(Channel channel, ConnectionWriter writer, int seconds, Runnable expired) {
        this.channel = channel;
        this.writer = writer;
        this.keepAliveNanos = TimeUnit.SECONDS.toNanos(seconds);
        this.expired = expired;
        this.startedAt = now();
        this.heardAt = startedAt;
        if (seconds > 0) {
            checkTimeout();
        }
    }

    private long now() {
        return channel.eventLoop().ticker().nanoTime();
    }

    /** Records that bytes have arrived. A part of a packet counts too, because a large packet can take long. */
    void extend() {
        heardAt = now();
    }

    private void checkTimeout() {
        long left = heardAt + keepAliveNanos * 3 / 2 - now();
        if (left > 0) {
            timeout = channel.eventLoop().schedule(this::checkTimeout, left, TimeUnit.NANOSECONDS);
        } else {
            expired.run();
        }
    }

    /** Records whether backpressure keeps the edge from reading. */
    void pause(boolean pauses) {
        isPaused = pauses;
        hasPausedSinceCheck |= pauses;
        if (pauses && pauseCheck == null && keepAliveNanos > 0) {
            extend();
            schedulePauseCheck(0);
        }
    }

    boolean wasPausedRecently() {
        return pauseCheck != null;
    }

    /**
     * Schedules the next check of a paused connection, which extends the Keep Alive and may send a PINGRESP.
     *
     * <p>The first PINGRESP is sent as late as possible. The client may have closed its socket after a burst, and a
     * write would then reset the connection before all its messages are read.
     *
     * @param earlierChecks the number of checks in this pause so far
     */
    private void schedulePauseCheck(int earlierChecks) {
        long interval = keepAliveNanos / CHECKS_PER_KEEP_ALIVE;
        // No PINGRESP is needed before the connection is as old as the Keep Alive, because the client sends its first
        // PINGREQ only then.
        long age = Math.max(earlierChecks, (now() - startedAt) / interval);
        boolean answers = earlierChecks > 0 && age >= CHECKS_PER_KEEP_ALIVE;
        pauseCheck =
                channel.eventLoop().schedule(() -> checkPause(earlierChecks, answers), interval, TimeUnit.NANOSECONDS);
    }

    private void checkPause(int earlierChecks, boolean answers) {
        pauseCheck = null;
        if (hasPausedSinceCheck) {
            hasPausedSinceCheck = isPaused;
            extend();
            schedulePauseCheck(earlierChecks + 1);
            if (answers && channel.isWritable()) {
                writer.pingResponse();
                writer.flush();
            }
        }
    }

    void cancel() {
        if (timeout != null) {
            timeout.cancel(false);
        }
        if (pauseCheck != null) {
            pauseCheck.cancel(false);
        }
    }
}
