package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.connection.Connections;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.security.RefusalLog;
import io.hereabouts.runtime.http.FileDescriptors;
import io.hereabouts.runtime.ops.AddressAdvice;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.runtime.settings.WatchedFile;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The listening sockets of an edge, and the event loops that serve its MQTT connections. Thread-safe. */
public final class MqttServer implements AutoCloseable {

    private static final int PROBE_TIMEOUT_MILLIS = 2_000;
    private static final long SHUTDOWN_SECONDS = 5;

    /** The heap for each connection without a CONNECT. Such a connection can fill about a quarter of it. */
    private static final long HEAP_PER_WAITING_SOCKET = 8L * UnauthenticatedBytes.OWN_BYTES;

    private static final Logger LOG = LoggerFactory.getLogger(MqttServer.class);

    private final SocketLimit sockets = new SocketLimit(
            FileDescriptors.forMqttSockets(), (int) (Runtime.getRuntime().maxMemory() / HEAP_PER_WAITING_SOCKET));
    private final EventLoopGroup acceptor;
    private final EventLoopGroup eventLoops;
    private final Optional<WatchedFile<SslContext>> tls;
    private final Map<MqttListener, InetSocketAddress> addresses = new EnumMap<>(MqttListener.class);

    private MqttServer(EdgeConfig config, EventLoopGroup eventLoops) {
        Duration reload = config.settings().security().reload();
        this.tls = config.listeners().tls().map(settings -> TlsKeys.watch(settings, reload));
        this.acceptor = threads(1, config.clientId("acceptor"));
        this.eventLoops = eventLoops;
    }

    static EventLoopGroup threads(int count, String name) {
        return new MultiThreadIoEventLoopGroup(count, new DefaultThreadFactory(name), NioIoHandler.newFactory());
    }

    /**
     * Opens the listeners of an edge, and returns when they accept connections.
     *
     * @throws IllegalStateException if an address is in use, or a keystore is invalid; the message names the setting
     */
    public static MqttServer start(
            EdgeConfig config,
            InstantSource clock,
            EdgeMetrics metrics,
            RefusalLog refusals,
            EventLoops eventLoops,
            Connections connections) {
        var server = new MqttServer(config, eventLoops.group);
        Listeners listeners = config.listeners();
        if (listeners.maxConnections() > listeners.maxClients()) {
            LOG.warn(
                    "The file descriptors suffice for only {} of mqtt.max-connections; raise ulimit -n",
                    listeners.maxClients());
        }
        var pipeline = new ConnectionPipeline(
                listeners,
                config.security().isPresent(),
                config.settings().mqtt().maxPacket(),
                config.edgeSettings().publishTimeout(),
                () -> server.tls.orElseThrow().content(),
                clock,
                (sender, reason, detail) -> {
                    metrics.refused("connection", reason);
                    refusals.refused(sender, "connection", reason, detail);
                },
                connections::connect);
        try {
            listeners.ports().forEach((kind, port) -> server.bind(listeners.host(), port, kind, pipeline));
            return server;
        } catch (RuntimeException e) {
            server.close();
            throw e;
        }
    }

    private void bind(String host, int port, MqttListener kind, ConnectionPipeline pipeline) {
        ChannelFuture bound = new ServerBootstrap()
                .group(acceptor, eventLoops)
                .channelFactory((ChannelFactory<ListeningSocket>) ListeningSocket::new)
                .handler(sockets)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        pipeline.install(channel, kind);
                    }
                })
                .bind(host, port)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IllegalStateException(
                    AddressAdvice.cannotListen(host, port, "mqtt", Listeners.key(kind), bound.cause()), bound.cause());
        }
        addresses.put(kind, (InetSocketAddress) bound.channel().localAddress());
    }

    /** Returns the port that each listener is bound to, in the order of {@link MqttListener}. */
    public Map<MqttListener, Integer> ports() {
        Map<MqttListener, Integer> ports = new EnumMap<>(MqttListener.class);
        addresses.forEach((kind, address) -> ports.put(kind, address.getPort()));
        return ports;
    }

    /** Returns the port of the first listener, in the order of {@link MqttListener}. */
    public int port() {
        return ports().values().iterator().next();
    }

    /** Opens a connection to the first listener, and returns the reason if that fails. Blocks for up to 2 s. */
    public Optional<String> notReady() {
        InetSocketAddress address = addresses.values().iterator().next();
        if (address.getAddress().isAnyLocalAddress()) {
            address = new InetSocketAddress(InetAddress.getLoopbackAddress(), address.getPort());
        }
        try (Socket socket = new Socket()) {
            socket.connect(address, PROBE_TIMEOUT_MILLIS);
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("MQTT clients cannot connect to " + address + ": " + e.getMessage());
        }
    }

    /** Closes the listeners and then all connections, without a DISCONNECT. */
    @Override
    public void close() {
        stop(acceptor);
        stop(eventLoops);
        tls.ifPresent(WatchedFile::close);
    }

    static void stop(EventLoopGroup group) {
        group.shutdownGracefully(0, SHUTDOWN_SECONDS, TimeUnit.SECONDS)
                .awaitUninterruptibly(SHUTDOWN_SECONDS, TimeUnit.SECONDS);
    }
}
