package io.hereabouts.bridge.hivemq;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.codahale.metrics.MetricRegistry;
import com.google.common.reflect.Reflection;
import com.google.inject.Injector;
import com.hivemq.bootstrap.NettyShutdownHook;
import com.hivemq.common.shutdown.ShutdownHooks;
import com.hivemq.configuration.service.FullConfigurationService;
import com.hivemq.configuration.service.InternalConfigurations;
import com.hivemq.embedded.EmbeddedHiveMQ;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.connection.Connections;
import io.hereabouts.bridge.runtime.EdgeHealth;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.EventLoopBarrier;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An instance of HiveMQ CE that runs in this JVM, and keeps all its state in memory. An edge uses it for the MQTT
 * listeners and the packet codec. Thread-safe.
 */
public final class EmbeddedBroker implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedBroker.class);
    private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

    /**
     * How long HiveMQ waits for pending writes when it stops. The value is small, because HiveMQ waits that long even
     * if no write is pending.
     */
    private static final int GRACE_MILLIS = 50;

    private final EmbeddedHiveMQ hivemq;
    private final String host;

    private EmbeddedBroker(EmbeddedHiveMQ hivemq, String host) {
        this.hivemq = hivemq;
        this.host = host;
    }

    /**
     * Starts HiveMQ with the listeners of an edge, and waits until they accept connections.
     *
     * @throws IllegalStateException if HiveMQ does not start, or is not the supported version
     */
    public static EmbeddedBroker launch(
            EdgeConfig config,
            Clock clock,
            EdgeMetrics metrics,
            EdgeHealth health,
            EventLoopBarrier eventLoops,
            Connections connections)
            throws InterruptedException {
        Listeners listeners = config.listeners();
        EmbeddedBroker broker = start(listeners, config.settings().mqtt().maxPacket(), channel -> {
            ConnectionHandler.install(
                    channel, connections::connect, config.edgeSettings().publishTimeout(), clock);
            if (listeners.proxyProtocol()) {
                ProxyHeaderHandler.install(channel, () -> metrics.refused("connection", "no_proxy_header"));
            }
            if (eventLoops.add(channel.eventLoop())) {
                health.watchThread("an MQTT event loop", channel.eventLoop());
            }
        });
        health.checkReadiness(broker::checkListener);
        return broker;
    }

    private static EmbeddedBroker start(Listeners listeners, int maxPacket, Consumer<Channel> initializer)
            throws InterruptedException {
        HiveMqInternals.requireSupportedVersion();
        InternalConfigurations.PERSISTENCE_SHUTDOWN_GRACE_PERIOD_MSEC.set(GRACE_MILLIS);
        BrokerXml config = new BrokerXml(listeners, maxPacket);
        try {
            // HiveMQ reads its configuration only from a file, and needs its directories only while it starts.
            Path directory = Files.createTempDirectory("hereabouts-edge-");
            try {
                Files.writeString(directory.resolve("config.xml"), config.text());
                config.secrets().forEach(System::setProperty);
                return startIn(directory, listeners, initializer);
            } finally {
                config.secrets().keySet().forEach(System::clearProperty);
                Utils.delete(directory.toFile());
            }
        } catch (IOException e) {
            throw new IllegalStateException("Cannot write HiveMQ's configuration to java.io.tmpdir: " + e, e);
        }
    }

    private static EmbeddedBroker startIn(Path directory, Listeners listeners, Consumer<Channel> initializer)
            throws InterruptedException {
        EmbeddedHiveMQ hivemq = EmbeddedHiveMQ.builder()
                .withConfigurationFolder(directory)
                .withDataFolder(directory)
                .withExtensionsFolder(directory)
                .withoutLoggingBootstrap()
                .build();
        NewChannels.watch(hivemq.getMetricRegistry(), initializer);
        var broker = new EmbeddedBroker(hivemq, listeners.host());
        try {
            hivemq.start().get();
            shortenQuietPeriod(hivemq);
            return broker;
        } catch (ExecutionException e) {
            broker.close();
            throw new IllegalStateException(
                    "HiveMQ did not start on " + listeners.addresses() + ": " + e.getCause(), e);
        } catch (InterruptedException e) {
            broker.close();
            throw e;
        }
    }

    /**
     * Makes HiveMQ stop Netty's event loops after they have been idle for {@link #GRACE_MILLIS}, and not for two
     * seconds. The edge has drained its connections by then. HiveMQ's shutdown hook calls only
     * {@code shutdownGracefully} on the two groups.
     */
    private static void shortenQuietPeriod(EmbeddedHiveMQ hivemq) {
        Injector injector = (Injector) Fields.get(hivemq, "hiveMQServer", "injector");
        Object hook = injector.getInstance(ShutdownHooks.class).getShutdownHooks().values().stream()
                .filter(NettyShutdownHook.class::isInstance)
                .findAny()
                .orElseThrow();
        long timeoutMillis = SECONDS.toMillis(InternalConfigurations.EVENT_LOOP_GROUP_SHUTDOWN_TIMEOUT_SEC);
        for (String field : List.of("bossGroup", "workerGroup")) {
            EventLoopGroup group = (EventLoopGroup) Fields.get(hook, field);
            InvocationHandler shutDown =
                    (proxy, method, arguments) -> group.shutdownGracefully(GRACE_MILLIS, timeoutMillis, MILLISECONDS);
            Fields.set(hook, field, Reflection.newProxy(EventLoopGroup.class, shutDown));
        }
    }

    /** Returns the port that each listener is bound to, in the order of {@link MqttListener}. */
    public Map<MqttListener, Integer> ports() {
        Map<MqttListener, Integer> ports = new EnumMap<>(MqttListener.class);
        ((FullConfigurationService) Fields.get(hivemq, "configurationService"))
                .listenerConfiguration()
                .getListeners()
                .forEach(listener -> ports.put(MqttListener.valueOf(listener.getName()), listener.getPort()));
        return ports;
    }

    /** Returns the port of the first listener, in the order of {@link MqttListener}. */
    public int port() {
        return ports().values().iterator().next();
    }

    /** Returns HiveMQ's own metrics, which show how many subscriptions, messages and wills it stores. */
    public MetricRegistry metrics() {
        return hivemq.getMetricRegistry();
    }

    private Optional<String> checkListener() {
        InetSocketAddress address = new InetSocketAddress(host, port());
        if (address.getAddress() != null && address.getAddress().isAnyLocalAddress()) {
            address = new InetSocketAddress(InetAddress.getLoopbackAddress(), address.getPort());
        }
        try (Socket socket = new Socket()) {
            socket.connect(address, CONNECT_TIMEOUT_MILLIS);
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("MQTT clients cannot connect to " + address + ": " + e.getMessage());
        }
    }

    @Override
    public void close() {
        try {
            hivemq.close();
        } catch (ExecutionException e) {
            LOG.warn("HiveMQ did not stop cleanly: {}", String.valueOf(e.getCause()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
