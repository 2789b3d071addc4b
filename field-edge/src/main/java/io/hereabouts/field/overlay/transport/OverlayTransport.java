package io.hereabouts.field.overlay.transport;

import io.hereabouts.bridge.listener.SocketLimit;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.Protocol;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Protocol.Network} of a field edge. Broadcasts are UDP datagrams, sent by {@link Discovery}. Messages to
 * one peer are sent over TCP with mutual TLS, on the same port number.
 *
 * <p>Either end opens the TCP connection when it sends its first message. The link counts as down after 10 s of
 * silence. Thread-safe; sending never blocks.
 */
public final class OverlayTransport implements Protocol.Network, AutoCloseable {
    private static final int MAX_FRAME_BYTES = 8 << 20;
    private static final long MAX_UNCONFIRMED_BYTES = 32L << 20;
    private static final int SILENCE_SECONDS = 10;
    private static final int KEEP_ALIVE_SECONDS = 2;
    private static final int CONNECT_MILLIS = 5_000;
    private static final int MAX_UNIDENTIFIED = 128;

    /**
     * The settings of a transport.
     *
     * @param self the id of this edge
     * @param port the port for both UDP and TCP, 1 to 65,535
     * @param peers the static peers, which receive broadcasts by unicast; their host names may be unresolved
     * @param keys the edge's credentials; if empty, the transport binds only to loopback, without authentication and
     *     multicast
     */
    public record Options(String self, int port, List<InetSocketAddress> peers, Optional<GroupKeys> keys) {
        InetSocketAddress bindAddress() {
            return keys.isPresent()
                    ? new InetSocketAddress(port)
                    : new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        }
    }

    /** Receives the events of a transport. The methods are called on the transport's threads, and must not block. */
    public interface Listener {
        /**
         * Called with each message or broadcast from a peer.
         *
         * @param processed confirms the message to its sender; must be run in the order in which the messages arrived
         */
        void received(String peer, OverlayMessage message, Runnable processed);

        /** Called when the peer has processed a message; see {@link Protocol#confirmed}. */
        void confirmed(String peer, OverlayMessage message);

        /** Called when the connection to a peer has failed; see {@link Protocol#linkDown}. */
        void linkDown(String peer, List<OverlayMessage> unconfirmed);

        /**
         * Called when a datagram was ignored or a connection was closed, because it was malformed or not authenticated.
         *
         * @param what a description of the input for the log, such as "a malformed frame"
         */
        void rejected(@Nullable SocketAddress from, String what);
    }

    private final Options options;
    private final Listener listener;
    private final EventLoopGroup thread = new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("hereabouts-overlay", true), NioIoHandler.newFactory());
    private final @Nullable SslContext clientTls;
    private final Discovery discovery;

    /**
     * The connections to each peer. A peer has two if both ends connected at the same time, and then the first is used
     * for sending.
     */
    private final Map<String, List<PeerConnection>> connections = new HashMap<>();

    private final PeerConnection.Owner owner = new PeerConnection.Owner() {
        @Override
        public void identified(PeerConnection connection, String peer) {
            connections.computeIfAbsent(peer, none -> new ArrayList<>()).add(connection);
        }

        @Override
        public void closed(PeerConnection connection, String peer) {
            down(peer);
        }
    };

    /**
     * Binds the TCP and UDP ports, and starts the transport's threads.
     *
     * @throws IOException if the port is in use
     */
    public OverlayTransport(Options options, Listener listener) throws IOException {
        this.options = options;
        this.listener = listener;
        try {
            GroupKeys keys = options.keys().orElse(null);
            this.clientTls = keys == null ? null : keys.tls(/* isServer= */ false);
            ChannelFuture bound = new ServerBootstrap()
                    .group(thread)
                    .channel(NioServerSocketChannel.class)
                    .handler(new SocketLimit(/* maxOpen= */ Integer.MAX_VALUE, MAX_UNIDENTIFIED))
                    .childHandler(
                            pipeline(keys == null ? null : keys.tls(/* isServer= */ true), () -> connection(null)))
                    .bind(options.bindAddress())
                    .awaitUninterruptibly();
            if (!bound.isSuccess()) {
                throw new IOException(bound.cause().getMessage(), bound.cause());
            }
            this.discovery = new Discovery(options, listener);
        } catch (IOException e) {
            stopThread();
            throw e;
        }
    }

    private PeerConnection connection(@Nullable String peer) {
        return new PeerConnection(options.self(), peer, owner, listener);
    }

    private static ChannelInitializer<Channel> pipeline(@Nullable SslContext tls, Supplier<PeerConnection> connection) {
        return new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                channel.pipeline().addLast(new IdleStateHandler(SILENCE_SECONDS, KEEP_ALIVE_SECONDS, 0));
                if (tls != null) {
                    channel.pipeline().addLast(tls.newHandler(channel.alloc()));
                }
                channel.pipeline()
                        .addLast(new LengthFieldBasedFrameDecoder(MAX_FRAME_BYTES, 0, Integer.BYTES, 0, Integer.BYTES))
                        .addLast(new LengthFieldPrepender(Integer.BYTES))
                        .addLast(connection.get());
            }
        };
    }

    @Override
    public void broadcast(OverlayMessage message) {
        whileOpen(() -> discovery.broadcast(message));
    }

    @Override
    public void send(String peer, OverlayMessage message) {
        whileOpen(() -> {
            List<PeerConnection> open = connections.get(peer);
            if (open == null) {
                connect(peer, message);
                return;
            }
            open.get(0).send(message);
            if (open.get(0).unconfirmedBytes() > MAX_UNCONFIRMED_BYTES) {
                down(peer);
            }
        });
    }

    private void whileOpen(Runnable task) {
        if (!thread.isShuttingDown()) {
            thread.execute(task);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the connection reports its own failure
    private void connect(String peer, OverlayMessage first) {
        PeerConnection connection = connection(peer);
        connection.send(first);
        owner.identified(connection, peer);
        discovery
                .addressOf(peer)
                .ifPresentOrElse(
                        address -> new Bootstrap()
                                .group(thread)
                                .channel(NioSocketChannel.class)
                                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                                .handler(pipeline(clientTls, () -> connection))
                                .connect(address),
                        () -> down(peer));
    }

    private void down(String peer) {
        List<PeerConnection> open = connections.remove(peer);
        if (open != null) {
            listener.linkDown(
                    peer, open.stream().flatMap(each -> each.abort().stream()).toList());
        }
    }

    @Override
    public void close() throws IOException {
        stopThread();
        discovery.close();
    }

    private void stopThread() {
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
