package io.hereabouts.bridge.listener;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Closes a socket in two steps: it first ends the output, and then discards the input until the client closes the
 * socket too, or 2 s have passed. Closing a socket with unread input would reset the connection, and a client that is
 * still sending would then never read the reason code of the DISCONNECT. Confined to the connection's event loop.
 */
final class LingeringClose extends ChannelDuplexHandler {

    private static final long LINGER_SECONDS = 2;

    private boolean isLingering;

    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        if (!(ctx.channel() instanceof DuplexChannel socket) || !socket.isActive()) {
            var _ = ctx.close(promise);
            return;
        }
        socket.closeFuture().addListener(closed -> promise.trySuccess());
        if (!isLingering) {
            isLingering = true;
            Future<?> timeout = ctx.executor().schedule(() -> closeNow(ctx), LINGER_SECONDS, TimeUnit.SECONDS);
            socket.closeFuture().addListener(closed -> timeout.cancel(false));
            var _ = socket.shutdownOutput();
            socket.config().setAutoRead(true);
        }
    }

    private static void closeNow(ChannelHandlerContext ctx) {
        var _ = ctx.close();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) {
        if (isLingering) {
            ReferenceCountUtil.release(bytes);
        } else {
            ctx.fireChannelRead(bytes);
        }
    }
}
