package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.InvalidPacketException.protocolError;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.model.text.Excerpt;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocket08FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketHandshakeException;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolConfig;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import java.util.function.Consumer;

/**
 * Performs the WebSocket handshake, and then converts between binary frames and a stream of bytes (MQTT 5.0 §6). A
 * frame may contain several MQTT packets, or a part of one. Confined to the connection's event loop.
 */
final class MqttOverWebSocket extends WebSocketServerProtocolHandler {

    /**
     * Twice the largest {@code mqtt.max-packet}, so that a packet just beyond that limit still gets its reason code.
     */
    static final int MAX_FRAME_BYTES = 2 * EdgeConfig.MAX_PACKET;

    private final String path;
    private final Consumer<String> onRefusal;

    /** @param onRefusal receives the cause if the handshake is invalid, or has another path */
    MqttOverWebSocket(String path, Consumer<String> onRefusal) {
        super(WebSocketServerProtocolConfig.newBuilder()
                .websocketPath(path)
                // The URL may have a query.
                .checkStartsWith(true)
                .subprotocols("mqtt,mqttv3.1")
                .maxFramePayloadLength(MAX_FRAME_BYTES)
                .withUTF8Validator(false)
                // The decoder's Close frame would bypass this handler, which would then send a second one.
                .closeOnProtocolViolation(false)
                .build());
        this.path = path;
        this.onRefusal = onRefusal;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
        if (message instanceof HttpRequest request) {
            // The handshake has not taken the request, because it has another path. A query may hold a token.
            String sent = Excerpt.of(new QueryStringDecoder(request.uri()).rawPath(), /* maxLength= */ 80);
            ReferenceCountUtil.release(message);
            onRefusal.accept("this port expects a WebSocket handshake for " + path + ", but the path is " + sent);
            ctx.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.NOT_FOUND))
                    .addListener(ChannelFutureListener.CLOSE);
        } else {
            super.channelRead(ctx, message);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        if (event instanceof HandshakeComplete) {
            // This decoder also reads version 13. Netty takes a request without a version for a much older draft.
            ChannelHandlerContext decoder = ctx.pipeline().context(WebSocket08FrameDecoder.class);
            if (decoder == null) {
                throw protocolError("the WebSocket handshake has no Sec-WebSocket-Version");
            }
            ctx.pipeline().addBefore(decoder.name(), null, new FirstFrameSplitter());
        }
        super.userEventTriggered(ctx, event);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) throws Exception {
        if (cause instanceof CorruptedWebSocketFrameException violation) {
            write(ctx, new CloseWebSocketFrame(violation.closeStatus()), ctx.newPromise());
            ctx.flush();
        } else if (cause instanceof WebSocketHandshakeException) {
            onRefusal.accept("the WebSocket handshake is invalid: " + cause.getMessage());
        }
        super.exceptionCaught(ctx, cause);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, WebSocketFrame frame, List<Object> out) throws Exception {
        if (frame instanceof BinaryWebSocketFrame || frame instanceof ContinuationWebSocketFrame) {
            out.add(frame.content().retain());
        } else if (frame instanceof TextWebSocketFrame) {
            throw protocolError("MQTT must be sent in binary WebSocket frames");
        } else if (ctx.channel().isWritable() || !(frame instanceof PingWebSocketFrame)) {
            // A client that does not read gets no pong, because the pongs would fill the memory.
            super.decode(ctx, frame, out);
        }
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) throws Exception {
        super.write(ctx, message instanceof ByteBuf bytes ? new BinaryWebSocketFrame(bytes) : message, promise);
    }
}
