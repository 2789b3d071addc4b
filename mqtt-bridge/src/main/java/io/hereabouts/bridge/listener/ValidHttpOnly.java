package io.hereabouts.bridge.listener;

import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.util.ReferenceCountUtil;
import java.util.function.Consumer;

/**
 * Limits the HTTP request of a WebSocket handshake, and refuses a request that is too large or is not valid HTTP. Netty
 * would attempt the handshake with the headers that it has read so far. Confined to the connection's event loop.
 */
final class ValidHttpOnly extends ChannelInboundHandlerAdapter {

    /** The limit on the request line, and on the headers. Browsers send all cookies of a site, and URLs hold tokens. */
    private static final int MAX_BYTES = 64 << 10;

    /** The number of header fields is limited too, because a short field takes far more memory than its bytes. */
    private static final int MAX_FIELDS = 200;

    private final Consumer<String> onRefusal;
    private int fields;

    /** @param onRefusal receives the cause of a refusal */
    ValidHttpOnly(Consumer<String> onRefusal) {
        this.onRefusal = onRefusal;
    }

    /** Creates the codec that must directly precede this handler in the pipeline. */
    HttpServerCodec newCodec() {
        DefaultHttpHeadersFactory standard = DefaultHttpHeadersFactory.headersFactory();
        DefaultHttpHeadersFactory counting = standard.withNameValidator(name -> {
            if (++fields > MAX_FIELDS) {
                throw new TooLongHttpHeaderException("the request has more than " + MAX_FIELDS + " header fields");
            }
            standard.getNameValidator().validateName(name);
        });
        return new HttpServerCodec(new HttpDecoderConfig()
                .setMaxInitialLineLength(MAX_BYTES)
                .setMaxHeaderSize(MAX_BYTES)
                .setHeadersFactory(counting)
                .setTrailersFactory(counting));
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        // Later handlers add header fields, which must not exceed the limit.
        fields = 0;
        if (!(message instanceof HttpRequest request && request.decoderResult().isFailure())) {
            ctx.fireChannelRead(message);
            return;
        }
        Throwable cause = request.decoderResult().cause();
        ReferenceCountUtil.release(message);
        HttpResponseStatus status = HttpResponseStatus.BAD_REQUEST;
        if (cause instanceof TooLongFrameException) {
            onRefusal.accept("the WebSocket handshake is too large: " + cause.getMessage());
            status = cause instanceof TooLongHttpLineException
                    ? HttpResponseStatus.REQUEST_URI_TOO_LONG
                    : HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE;
        } else if (ctx.channel().isActive()) {
            // Netty's message is left out, because it can quote a cookie or a token.
            onRefusal.accept("this port expects a WebSocket handshake, but the request is not valid HTTP");
        }
        ctx.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status))
                .addListener(ChannelFutureListener.CLOSE);
    }
}
