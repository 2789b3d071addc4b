package io.hereabouts.runtime.ops;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;

/**
 * The HTTP endpoint of a process: {@code /metrics} in Prometheus' text format, {@code /health/live} and
 * {@code /health/ready}, and the {@link Route}s of its components. It is opened before and closed after
 * everything else in the process, so that it answers while the process starts and while it stops. Thread-safe.
 */
public final class OpsEndpoint implements AutoCloseable {

    /** More than the {@link Shares} of all routes together, so that the health checks always find a thread. */
    private static final int MAX_THREADS = 128;

    private static final int MIN_THREADS = 4;

    /** The query of an explanation carries a payload of up to 64 KiB, percent-encoded. */
    private static final int MAX_HEADER_BYTES = 256 << 10;

    /** Reserved for documentation (RFC 5737), so only the default route leads there. */
    private static final String ELSEWHERE = "203.0.113.1";

    private final BoundedConnector connector;
    private final InetAddress bound;
    private final int port;
    private final OpsHandler handler;
    private final PrometheusMeterRegistry registry;
    private final JvmGcMetrics collections;

    private OpsEndpoint(BoundedConnector connector, InetAddress bound, ProcessHealth health) {
        this.connector = connector;
        this.bound = bound;
        this.port = connector.getLocalPort();
        this.registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        this.collections = new JvmGcMetrics();
        collections.bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        Gauge.builder("hereabouts.ready", () -> health.wasReady() ? 1 : 0).register(registry);
        Server server = connector.getServer();
        this.handler = new OpsHandler(registry, health, bound.isLoopbackAddress(), server.getThreadPool());
        var buffering = new BufferingHandler(PublicApi.MAX_BODY_BYTES);
        buffering.setHandler(handler);
        server.setHandler(buffering);
        server.addConnector(connector);
        LifeCycle.start(server);
    }

    /**
     * Begins to answer.
     *
     * @throws IOException if it cannot listen there, naming the settings
     */
    public static OpsEndpoint open(OpsAddress address, ProcessHealth health) throws IOException {
        InetSocketAddress at = new InetSocketAddress(address.host(), address.port());
        if (at.isUnresolved()) {
            throw new IOException("http.host is '" + address.host() + "', which is no address of this machine");
        }
        BoundedConnector connector = connector(at);
        try {
            connector.open();
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on " + address.host() + ":" + address.port()
                            + " (http.host, http.port; 0: any free port): "
                            + Objects.requireNonNullElse(e.getCause(), e).getMessage(),
                    e);
        }
        return new OpsEndpoint(connector, at.getAddress(), health);
    }

    private static BoundedConnector connector(InetSocketAddress at) {
        var threads = new QueuedThreadPool(MAX_THREADS, MIN_THREADS);
        threads.setName("hereabouts-http");
        threads.setDaemon(true);
        var server = new Server(threads, new ScheduledExecutorScheduler("hereabouts-http-timer", true), null);
        var http = new HttpConfiguration();
        http.setRequestHeaderSize(MAX_HEADER_BYTES);
        // clients of a schema registry send empty segments, and no path names a file
        http.setUriCompliance(UriCompliance.LEGACY);
        return new BoundedConnector(server, http, at.getAddress().getHostAddress(), at.getPort());
    }

    /** The registry in which the process' components count; it already has the JVM's meters. */
    public MeterRegistry metrics() {
        return registry;
    }

    /**
     * Answers a method and path, such as {@code GET /clients}, from now on, but never to a web page.
     *
     * @param parameters the names of the query parameters that the route takes; any other is refused with 400
     */
    public void serve(String method, String path, List<String> parameters, Route route) {
        handler.serve(method, path, QueryParameters.of(parameters), route);
    }

    /** Leaves all paths that begin with this one to an API of its own, which is as public as the metrics. */
    public void mount(String path, PublicApi api) {
        handler.mount(path, api);
    }

    /**
     * The {@code host:port} at which others reach it. For a wildcard, that is the IP address by which this machine
     * reaches the peer, or else by its default route: the names of containers and pods are not known outside of them.
     *
     * @param peer a host in the network of those others
     */
    public String advertised(String peer) {
        InetAddress host = bound.isAnyLocalAddress()
                ? towards(peer).or(() -> towards(ELSEWHERE)).orElseGet(InetAddress::getLoopbackAddress)
                : bound;
        return (host instanceof Inet6Address ? "[" + host.getHostAddress() + "]" : host.getHostAddress()) + ":"
                + port();
    }

    /** Connecting a datagram socket looks up the route, and sends nothing. */
    private static Optional<InetAddress> towards(String peer) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(peer, 9));
            return Optional.of(socket.getLocalAddress())
                    .filter(local -> !local.isLoopbackAddress() && !local.isAnyLocalAddress());
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** The port it listens on. */
    public int port() {
        return port;
    }

    @Override
    public void close() {
        // Jetty cannot stop on a thread that is interrupted
        boolean interrupted = Thread.interrupted();
        LifeCycle.stop(connector.getServer());
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        collections.close();
        registry.close();
    }
}
