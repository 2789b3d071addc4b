package io.hereabouts.bridge.listener;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a connection that is taken over has been read to its end. The bytes that its socket has received may be
 * the last messages and the DISCONNECT of a client that has reconnected at once.
 *
 * <p>The connection is read as usual, so backpressure still applies, and the owner must limit the time. This handler
 * counts the bytes of the socket, before TLS and WebSocket. Confined to the connection's event loop.
 */
final class Takeover extends ChannelInboundHandlerAdapter {

    /**
     * The bytes that may still arrive after the start of the takeover. This is the largest send buffer of Linux by
     * default, so a client that sends more has not closed its socket.
     */
    private static final long MAX_LATE_BYTES = 4 << 20;

    /** How long an empty socket waits for the next bytes of an incomplete packet. */
    private static final Duration PACKET_TIMEOUT = Duration.ofMillis(100);

    private final ClientSocket socket;
    private final PacketFramer framer;
    private final ConnectionWriter writer;
    private final Runnable close;
    private long allowedBytes;
    private @Nullable Future<?> packetTimeout;

    private Takeover(ClientSocket socket, PacketFramer framer, ConnectionWriter writer, Runnable close) {
        this.socket = socket;
        this.framer = framer;
        this.writer = writer;
        this.close = close;
        this.allowedBytes = socket.unreadBytes() + MAX_LATE_BYTES;
    }

    /**
     * Begins the takeover of an open connection.
     *
     * @param channel must be a {@link ClientSocket}
     * @param close closes the connection; runs as soon as nothing is left to read, which may be at once
     */
    static Takeover begin(Channel channel, PacketFramer framer, ConnectionWriter writer, Runnable close) {
        var takeover = new Takeover((ClientSocket) channel, framer, writer, close);
        channel.pipeline().addFirst(takeover);
        takeover.closeIfRead(/* waitsForPacket= */ true);
        return takeover;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) {
        allowedBytes -= ((ByteBuf) bytes).readableBytes();
        ctx.fireChannelRead(bytes);
    }

    /** Must be called whenever the framer has completed a read, of the socket or of its own buffer. */
    void readCompleted() {
        // This is a task of its own, because the framer is still at work.
        writer.executeIfOpen(() -> closeIfRead(/* waitsForPacket= */ true));
    }

    private void closeIfRead(boolean waitsForPacket) {
        if (packetTimeout != null) {
            packetTimeout.cancel(false);
        }
        if (framer.isStopped() || allowedBytes < 0) {
            close.run();
        } else if (socket.unreadBytes() == 0 && !framer.holdsBackBytes()) {
            if (waitsForPacket && framer.hasUndecodedBytes()) {
                packetTimeout = writer.schedule(PACKET_TIMEOUT, () -> closeIfRead(/* waitsForPacket= */ false));
            } else {
                close.run();
            }
        }
    }
}
