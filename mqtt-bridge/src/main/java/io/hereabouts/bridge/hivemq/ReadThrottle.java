package io.hereabouts.bridge.hivemq;

import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.mqtt.handler.KeepAliveDisconnectHandler;
import com.hivemq.mqtt.message.PINGRESP;
import io.hereabouts.bridge.publish.Backpressure;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@link Backpressure} to one connection. After the CONNACK, only this class pauses and resumes reading from
 * the socket.
 *
 * <p>A PINGREQ cannot overtake the unread PUBLISH packets in the socket. So the Keep Alive of a paused connection does
 * not expire, and the client gets a PINGRESP in advance. That write also lets TCP detect a dead client. Confined to the
 * connection's event loop.
 */
final class ReadThrottle {

    /**
     * Reading pauses when the held packets take this much memory. The limit is low, because all connections may wait at
     * once, and because the held packets of a closed connection bypass backpressure.
     */
    static final long MAX_HELD_BYTES = 16 << 10;

    private static final int MIN_READ_BYTES = 64;
    private static final int FIRST_READ_BYTES = 2 << 10;
    private static final int MAX_READ_BYTES = 8 << 10;
    private static final int MAX_CONSECUTIVE_READS = 8;

    private static final Logger LOG = LoggerFactory.getLogger(ReadThrottle.class);
    private static final int CHECKS_PER_KEEP_ALIVE = 4;

    /** HiveMQ's timeout is 1.5 times the Keep Alive. */
    private static final int CHECKS_PER_TIMEOUT = 6;

    private final Channel channel;
    private final Backpressure.Publisher publisher;
    private final long openedAtNanos = System.nanoTime();
    private boolean awaitsTurn;
    private boolean hasPausedSinceCheck;
    private @Nullable Future<?> nextCheck;

    ReadThrottle(Channel channel, Backpressure.Publisher publisher) {
        this.channel = channel;
        this.publisher = publisher;
        channel.closeFuture().addListener(closed -> {
            publisher.close();
            if (nextCheck != null) {
                nextCheck.cancel(false);
            }
        });
    }

    /** Makes the reads of a new channel small, because all packets of a read are decoded even after a pause. */
    static void limitReadSize(Channel channel) {
        channel.config()
                .setRecvByteBufAllocator(
                        new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, FIRST_READ_BYTES, MAX_READ_BYTES)
                                .maxMessagesPerRead(MAX_CONSECUTIVE_READS));
    }

    /**
     * Returns whether a PUBLISH may be processed now. The last packets of a closed connection never wait, because they
     * must precede the client's will.
     *
     * @param retry runs on the event loop when a PUBLISH that had to wait may be processed
     */
    boolean tryAdmit(long bytes, Runnable retry) {
        if (!channel.isActive()) {
            return true;
        }
        if (!awaitsTurn && !publisher.tryAcquire(bytes)) {
            awaitsTurn = true;
            publisher.awaitTurn(
                    bytes,
                    () -> HiveMqInternals.executeIfOpen(channel, () -> {
                        awaitsTurn = false;
                        retry.run();
                    }));
        }
        return !awaitsTurn;
    }

    /**
     * Pauses or resumes reading. Must be called after processing the packets that could be processed.
     *
     * @param heldBytes the memory of the packets that remain
     */
    void update(long heldBytes) {
        if (!awaitsTurn) {
            publisher.release();
        }
        boolean pauses = heldBytes >= MAX_HELD_BYTES;
        channel.config().setAutoRead(!pauses);
        hasPausedSinceCheck |= pauses;
        if (pauses && nextCheck == null) {
            scheduleCheck(0);
        }
    }

    /** Logs that messages may be lost, if the connection was paused lately. Call it if no DISCONNECT has arrived. */
    void connectionLost() {
        if (nextCheck != null) {
            LOG.warn(
                    "The connection of client {} was lost under backpressure; its unread messages of QoS 0 are lost",
                    ClientConnectionContext.of(channel).getClientId());
        }
    }

    /**
     * Schedules the next extension of the Keep Alive. The first PINGRESP comes as late as possible. The client may have
     * closed its socket after a burst, and a write would then reset the connection before all messages are read.
     *
     * @param earlierChecks the number of checks in this pause so far
     */
    private void scheduleCheck(int earlierChecks) {
        KeepAliveDisconnectHandler keepAlive = channel.pipeline().get(KeepAliveDisconnectHandler.class);
        if (keepAlive != null && channel.isActive()) {
            long interval = keepAlive.getReaderIdleTimeNanos() / CHECKS_PER_TIMEOUT;
            // A client sends its first PINGREQ only when its connection is as old as the Keep Alive.
            long age = Math.max(earlierChecks, (System.nanoTime() - openedAtNanos) / interval);
            boolean answers = earlierChecks > 0 && age >= CHECKS_PER_KEEP_ALIVE;
            nextCheck = channel.eventLoop()
                    .schedule(() -> check(keepAlive, earlierChecks, answers), interval, TimeUnit.NANOSECONDS);
        }
    }

    private void check(KeepAliveDisconnectHandler keepAlive, int earlierChecks, boolean answers) {
        nextCheck = null;
        if (hasPausedSinceCheck && HiveMqInternals.isOpen(channel)) {
            hasPausedSinceCheck = !channel.config().isAutoRead();
            Fields.set(keepAlive, "lastReadTime", System.nanoTime());
            if (answers && channel.isWritable()) {
                var unused = channel.writeAndFlush(new PINGRESP());
            }
            scheduleCheck(earlierChecks + 1);
        }
    }
}
