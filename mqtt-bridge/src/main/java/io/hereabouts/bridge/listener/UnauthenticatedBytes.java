package io.hereabouts.bridge.listener;

import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Limits the bytes that a client can send before its CONNACK, and thereby the memory that the client can occupy without
 * credentials. The count includes the handshakes of TLS and WebSocket.
 *
 * <p>Each connection has {@link #OWN_BYTES}, which suffice for an ordinary CONNECT. A larger CONNECT takes the rest
 * from a budget that all connections share. Removing the handler returns these bytes. Confined to the connection's
 * event loop.
 */
final class UnauthenticatedBytes extends ChannelInboundHandlerAdapter {

    static final int OWN_BYTES = 32 << 10;
    static final long SHARED_BYTES = 64L << 20;

    private final int maxPacketBytes;
    private final MemoryAllowance memory;
    private long received;
    private boolean isExceeded;

    UnauthenticatedBytes(int maxPacketBytes, SharedBudget shared) {
        this.maxPacketBytes = maxPacketBytes;
        this.memory = new MemoryAllowance(OWN_BYTES, shared, /* user= */ null);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        var bytes = (ByteBuf) message;
        received += bytes.readableBytes();
        if (!isExceeded) {
            checkLimits(ctx);
        }
        if (isExceeded) {
            bytes.release();
        } else {
            ctx.fireChannelRead(bytes);
        }
    }

    private void checkLimits(ChannelHandlerContext ctx) {
        if (received - OWN_BYTES > maxPacketBytes) {
            refuse(ctx, ReasonCode.PACKET_TOO_LARGE, "the client has sent too many bytes before its CONNACK");
        } else if (!memory.tryResizeTo(received)) {
            refuse(ctx, ReasonCode.SERVER_BUSY, "too many large CONNECTs are being received, try again later");
        }
    }

    private void refuse(ChannelHandlerContext ctx, ReasonCode code, String reason) {
        isExceeded = true;
        ctx.fireExceptionCaught(new InvalidPacketException(code, reason));
    }

    /** Closes the connection of a client that provokes answers, such as WebSocket pongs, and does not read them. */
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        var _ = ctx.close();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        memory.release();
    }
}
