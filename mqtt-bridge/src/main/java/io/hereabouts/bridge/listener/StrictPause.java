package io.hereabouts.bridge.listener;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;

/**
 * Ensures that nothing is read from a socket while reading is paused. Netty's decoders request more bytes even then,
 * for example after each WebSocket ping, so a client could otherwise fill the memory of a paused connection. Stateless.
 */
@ChannelHandler.Sharable
final class StrictPause extends ChannelOutboundHandlerAdapter {

    static final StrictPause INSTANCE = new StrictPause();

    private StrictPause() {}

    @Override
    public void read(ChannelHandlerContext ctx) {
        if (ctx.channel().config().isAutoRead()) {
            ctx.read();
        }
    }
}
