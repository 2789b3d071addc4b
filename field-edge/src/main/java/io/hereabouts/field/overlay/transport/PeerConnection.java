package io.hereabouts.field.overlay.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.bridge.listener.SocketLimit;
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.model.interest.EdgeId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleState;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * One TCP connection to a peer. Each frame consists of a length, a type and a body. Both ends first send their edge id,
 * and then messages and confirmations. A confirmation contains the number of newly processed messages, and also serves
 * as the keep-alive. Confined to the transport's thread.
 */
final class PeerConnection extends SimpleChannelInboundHandler<ByteBuf> {
    private static final byte HELLO = 1;
    private static final byte MESSAGE = 2;
    private static final byte CONFIRM = 3;

    /** The callbacks by which the {@link OverlayTransport} keeps track of its connections. */
    interface Owner {
        /** Called when the peer of an incoming connection has sent its edge id, and the id has been verified. */
        void identified(PeerConnection connection, String peer);

        /** Called when a connection has closed, unless it was aborted or its peer was never identified. */
        void closed(PeerConnection connection, String peer);
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Sent(OverlayMessage message, byte[] bytes) {}

    private final String self;
    private final Owner owner;
    private final OverlayTransport.Listener listener;
    private final Deque<Sent> unconfirmed = new ArrayDeque<>();
    private @Nullable String peer;
    private @Nullable ChannelHandlerContext context;
    private boolean greeted;
    private boolean rejected;
    private long unconfirmedBytes;
    private int processed;

    /**
     * Creates the handler of one connection.
     *
     * @param peer the expected edge id of an outgoing connection; null for an incoming connection
     */
    PeerConnection(String self, @Nullable String peer, Owner owner, OverlayTransport.Listener listener) {
        this.self = self;
        this.peer = peer;
        this.owner = owner;
        this.listener = listener;
    }

    /**
     * Sends a message, and keeps it until the peer confirms it. The message is held back until the peer's id is
     * verified.
     */
    void send(OverlayMessage message) {
        Sent sent = new Sent(message, Codec.encode(message));
        unconfirmed.add(sent);
        unconfirmedBytes += sent.bytes.length;
        if (greeted) {
            write(MESSAGE, sent.bytes);
        }
    }

    long unconfirmedBytes() {
        return unconfirmedBytes;
    }

    /** Closes the connection without notifying the owner, and returns the messages that the peer has not confirmed. */
    List<OverlayMessage> abort() {
        peer = null;
        greeted = true;
        if (context != null) {
            var _ = context.channel().close();
        }
        return unconfirmed.stream().map(Sent::message).toList();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
        ctx.channel().closeFuture().addListener(closed -> {
            if (peer != null) {
                owner.closed(this, peer);
            }
        });
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        write(HELLO, self.getBytes(UTF_8));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) throws SSLPeerUnverifiedException {
        byte type = frame.readByte();
        String from = peer;
        if (!greeted && type == HELLO) {
            greet(ctx, EdgeId.of(frame.toString(UTF_8)));
        } else if (!greeted || (type != MESSAGE && type != CONFIRM)) {
            throw new IllegalArgumentException("unexpected frame of type " + type);
        } else if (from != null && type == MESSAGE) {
            listener.received(
                    from,
                    Codec.decode(ByteBufUtil.getBytes(frame), OverlayMessage.class),
                    () -> ctx.executor().execute(this::processed));
        } else if (from != null) {
            for (int count = frame.readInt(); count > 0; count--) {
                Sent sent = unconfirmed.remove();
                unconfirmedBytes -= sent.bytes.length;
                listener.confirmed(from, sent.message);
            }
        }
    }

    private void greet(ChannelHandlerContext ctx, EdgeId claimed) throws SSLPeerUnverifiedException {
        SslHandler tls = ctx.pipeline().get(SslHandler.class);
        EdgeId proved = tls == null
                ? claimed
                : GroupKeys.edgeOf(tls.engine().getSession().getPeerCertificates()[0]);
        if (!proved.equals(claimed)
                || (peer != null && !peer.equals(claimed.value()))
                || self.equals(claimed.value())) {
            throw new IllegalArgumentException("unexpected edge id " + claimed);
        }
        greeted = true;
        SocketLimit.protect(ctx.channel(), true);
        unconfirmed.forEach(sent -> write(MESSAGE, sent.bytes));
        if (peer == null) {
            peer = claimed.value();
            owner.identified(this, peer);
        }
    }

    /**
     * Counts a processed message and schedules a confirmation. Messages that are processed together share one
     * confirmation.
     */
    private void processed() {
        if (processed++ == 0) {
            Objects.requireNonNull(context).executor().execute(this::confirm);
        }
    }

    private void confirm() {
        write(CONFIRM, ByteBuffer.allocate(Integer.BYTES).putInt(processed).array());
        processed = 0;
    }

    private void write(byte type, byte[] body) {
        var _ = Objects.requireNonNull(context).writeAndFlush(Unpooled.wrappedBuffer(new byte[] {type}, body));
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof IdleStateEvent idle && idle.state() == IdleState.READER_IDLE) {
            var _ = ctx.channel().close();
        } else if (event instanceof IdleStateEvent && greeted) {
            confirm();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        Throwable root = cause instanceof DecoderException && cause.getCause() != null ? cause.getCause() : cause;
        if (!rejected && (root instanceof SSLException || !(cause instanceof IOException))) {
            rejected = true;
            listener.rejected(
                    ctx.channel().remoteAddress(),
                    root instanceof SSLException ? "no certificate of this group" : "a malformed frame");
        }
        var _ = ctx.channel().close();
    }
}
