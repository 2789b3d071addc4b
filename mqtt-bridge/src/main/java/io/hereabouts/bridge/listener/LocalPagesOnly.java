package io.hereabouts.bridge.listener;

import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import java.util.regex.Pattern;

/**
 * Refuses the WebSocket handshake of a web page that was not loaded from the browser's own machine (RFC 6455 §10.2).
 * Browsers let every website open a WebSocket to a loopback port, so binding to loopback does not protect an edge that
 * has no security file. Confined to the connection's event loop.
 */
final class LocalPagesOnly extends ChannelInboundHandlerAdapter {

    private static final Pattern LOCAL = Pattern.compile("https?://(localhost|127\\.0\\.0\\.1|\\[::1])(:\\d+)?");
    private static final HttpResponseStatus FORBIDDEN =
            new HttpResponseStatus(403, "Only pages from localhost may connect; set security.file");

    private final Runnable onRefusal;

    LocalPagesOnly(Runnable onRefusal) {
        this.onRefusal = onRefusal;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest request && isFromAnotherWebsite(request.headers())) {
            ReferenceCountUtil.release(message);
            onRefusal.run();
            ctx.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, FORBIDDEN))
                    .addListener(ChannelFutureListener.CLOSE);
        } else {
            ctx.fireChannelRead(message);
        }
    }

    /** Libraries such as Paho send an origin too, but not a browser's user agent. A page can change neither header. */
    private static boolean isFromAnotherWebsite(HttpHeaders headers) {
        String origin = headers.get(HttpHeaderNames.ORIGIN);
        return origin != null
                && headers.get(HttpHeaderNames.USER_AGENT, "").startsWith("Mozilla/")
                && !LOCAL.matcher(origin).matches();
    }
}
