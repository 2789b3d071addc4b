package io.hereabouts.bridge.listener;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.ProtocolDetectionState;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProtocolException;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * Requires a connection to begin with a header of the <a
 * href="https://www.haproxy.org/download/2.6/doc/proxy-protocol.txt">PROXY protocol</a>, version 1 or 2, before any TLS
 * or WebSocket data.
 *
 * <p>The source address in the header becomes the {@link #clientAddress}. A header without an IP address, such as that
 * of a health check, leaves the address of the socket in effect.
 *
 * <p>The handler removes itself from the pipeline after the header. Confined to the channel's event loop.
 */
final class ProxyHeaderHandler extends ChannelInboundHandlerAdapter {

    private static final AttributeKey<InetAddress> SOURCE = AttributeKey.valueOf(ProxyHeaderHandler.class, "source");

    private final Runnable onRefusal;
    private boolean refused;

    private ProxyHeaderHandler(Runnable onRefusal) {
        this.onRefusal = onRefusal;
    }

    /**
     * Returns this handler, preceded by the decoders that it needs.
     *
     * @param onRefusal runs once if the channel is closed because it does not begin with a valid header
     */
    static ChannelHandler[] withDecoders(Runnable onRefusal) {
        return new ChannelHandler[] {new Signature(), new HAProxyMessageDecoder(), new ProxyHeaderHandler(onRefusal)};
    }

    /** Returns the IP address in the channel's PROXY header, or else that of its socket, or else an empty string. */
    static String clientAddress(Channel channel) {
        if (channel.hasAttr(SOURCE)) {
            return channel.attr(SOURCE).get().getHostAddress();
        }
        return channel.remoteAddress() instanceof InetSocketAddress socket
                ? socket.getAddress().getHostAddress()
                : "";
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!refused && message instanceof HAProxyMessage header) {
            switch (header.proxiedProtocol().addressFamily()) {
                case AF_IPv4, AF_IPv6 ->
                    ctx.channel()
                            .attr(SOURCE)
                            .set(NetUtil.createInetAddressFromIpAddressString(header.sourceAddress()));
                case AF_UNIX, AF_UNSPEC -> {}
            }
            ctx.pipeline().remove(this);
        }
        ReferenceCountUtil.release(message);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (!refused && cause instanceof DecoderException) {
            onRefusal.run();
        }
        refused = true;
        var _ = ctx.close();
    }

    /**
     * Rejects a connection at once if its first bytes are not the signature of a PROXY header. Netty's decoder would
     * treat such bytes as a header of version 1, and wait for a line break.
     */
    private static final class Signature extends ByteToMessageDecoder {
        @Override
        protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
            ProtocolDetectionState state =
                    HAProxyMessageDecoder.detectProtocol(in).state();
            if (state == ProtocolDetectionState.DETECTED) {
                ctx.pipeline().remove(this);
            } else if (state == ProtocolDetectionState.INVALID) {
                in.skipBytes(in.readableBytes());
                throw new HAProxyProtocolException("no PROXY header");
            }
        }
    }
}
