package io.hereabouts.overlay.transport;

import io.hereabouts.overlay.Message;
import io.hereabouts.overlay.Protocol;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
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
 * The {@link Protocol.Network} of a field edge: broadcasts by {@link Discovery}, messages to a peer by TCP on the same
 * port number, with mutual TLS. A link is opened by the first message, in whichever direction, and is down after ten
 * seconds of silence. Thread-safe; nothing blocks.
 */
public final class Transport implements Protocol.Network, AutoCloseable {
    private static final int MAX_FRAME_BYTES = 8 << 20;
    private static final long MAX_UNCONFIRMED_BYTES = 32L << 20;
    private static final int SILENCE_SECONDS = 10;
    private static final int KEEP_ALIVE_SECONDS = 2;
    private static final int CONNECT_MILLIS = 5_000;

    /**
     * @param self the id of this edge
     * @param port for UDP and TCP, 1 to 65,535
     * @param peers are sent broadcasts besides the multicast group; need not be resolved
     * @param keys empty: neither authentication nor multicast, and only the loopback address
     */
    public record Options(String self, int port, List<InetSocketAddress> peers, Optional<GroupKeys> keys) {
        InetSocketAddress bindAddress() {
            return keys.isPresent()
                    ? new InetSocketAddress(port)
                    : new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        }
    }

    /** Called on the transport's threads; must not block. */
    public interface Listener {
        /** @param processed confirms the message to its sender; to be run in the order of the calls */
        void received(String peer, Message message, Runnable processed);

        /** See {@link Protocol#confirmed}. */
        void confirmed(String peer, Message message);

        /** See {@link Protocol#linkDown}. */
        void linkDown(String peer, List<Message> unconfirmed);

        /** Something was ignored, or a connection closed. */
        void rejected(@Nullable SocketAddress from, String what);
    }

    private final Options options;
    private final Listener listener;
    private final EventLoopGroup thread =
            new NioEventLoopGroup(1, new DefaultThreadFactory("hereabouts-overlay", true));
    private final @Nullable SslContext clientTls;
    private final Discovery discovery;

    /** Messages are sent on the first; there are two if both ends have connected at once. */
    private final Map<String, List<Connection>> connections = new HashMap<>();

    private final Connection.Owner owner = new Connection.Owner() {
        @Override
        public void identified(Connection connection, String peer) {
            connections.computeIfAbsent(peer, none -> new ArrayList<>()).add(connection);
        }

        @Override
        public void closed(Connection connection, String peer) {
            down(peer);
        }
    };

    /** @throws IOException if the port is in use */
    public Transport(Options options, Listener listener) throws IOException {
        this.options = options;
        this.listener = listener;
        try {
            GroupKeys keys = options.keys().orElse(null);
            this.clientTls = keys == null ? null : keys.tls(/* isServer= */ false);
            ChannelFuture bound = new ServerBootstrap()
                    .group(thread)
                    .channel(NioServerSocketChannel.class)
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

    private Connection connection(@Nullable String peer) {
        return new Connection(options.self(), peer, owner, listener);
    }

    private static ChannelInitializer<Channel> pipeline(@Nullable SslContext tls, Supplier<Connection> connection) {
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
    public void broadcast(Message message) {
        whileOpen(() -> discovery.broadcast(message));
    }

    @Override
    public void send(String peer, Message message) {
        whileOpen(() -> {
            List<Connection> open = connections.get(peer);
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
    private void connect(String peer, Message first) {
        Connection connection = connection(peer);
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
        List<Connection> open = connections.remove(peer);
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
