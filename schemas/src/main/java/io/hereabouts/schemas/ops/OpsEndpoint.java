package io.hereabouts.schemas.ops;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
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
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The HTTP endpoint of a process: {@code /metrics} in Prometheus' text format, {@code /health/live} and
 * {@code /health/ready}, and the {@link Route}s of its components. It is opened before and closed after
 * everything else in the process, so that it answers while the process starts and while it stops. Thread-safe.
 */
public final class OpsEndpoint implements AutoCloseable {

    /** Enough that liveness is answered while other requests wait for readiness, which asks Kafka and the database. */
    private static final int THREADS = 16;

    /** Without this property the JDK's server waits for the rest of a request as long as the client likes. */
    private static final String REQUEST_TIMEOUT = "sun.net.httpserver.maxReqTime";

    private static final String REQUEST_TIMEOUT_SECONDS = "5";

    /** Reserved for documentation (RFC 5737), so only the default route leads there. */
    private static final String ELSEWHERE = "203.0.113.1";

    private final HttpServer server;
    private final ExecutorService threads;
    private final OpsHandler handler;
    private final PrometheusMeterRegistry registry;
    private final JvmGcMetrics collections;

    private OpsEndpoint(HttpServer server, ProcessHealth health) {
        this.server = server;
        this.registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        this.collections = new JvmGcMetrics();
        collections.bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        Gauge.builder("hereabouts.ready", () -> health.wasReady() ? 1 : 0).register(registry);
        AtomicInteger number = new AtomicInteger();
        this.threads = Executors.newFixedThreadPool(THREADS, task -> {
            Thread thread = new Thread(task, "hereabouts-http-" + number.incrementAndGet());
            thread.setDaemon(true);
            return thread;
        });
        server.setExecutor(threads);
        this.handler = new OpsHandler(
                registry, health, server.getAddress().getAddress().isLoopbackAddress());
        server.createContext("/", handler);
        server.start();
    }

    /**
     * Begins to answer.
     *
     * @throws IOException if it cannot listen there, naming the settings
     */
    public static OpsEndpoint open(OpsAddress address, ProcessHealth health) throws IOException {
        if (System.getProperty(REQUEST_TIMEOUT) == null) {
            System.setProperty(REQUEST_TIMEOUT, REQUEST_TIMEOUT_SECONDS);
        }
        InetSocketAddress at = new InetSocketAddress(address.host(), address.port());
        if (at.isUnresolved()) {
            throw new IOException("http.host is '" + address.host() + "', which is no address of this machine");
        }
        try {
            return new OpsEndpoint(HttpServer.create(at, 0), health);
        } catch (BindException e) {
            throw new IOException(
                    "cannot listen on " + address.host() + ":" + address.port()
                            + " (http.host, http.port; 0: any free port): " + e.getMessage(),
                    e);
        }
    }

    /** The registry in which the process' components count; it already has the JVM's meters. */
    public MeterRegistry metrics() {
        return registry;
    }

    /** Answers a method and path, such as {@code GET /clients}, from now on, but never to a web page. */
    public void serve(String method, String path, Route route) {
        handler.serve(method, path, route);
    }

    /** Leaves all paths that begin with this one to an API of its own, which is as public as the metrics. */
    public void mount(String path, HttpHandler api) {
        server.createContext(path, api);
    }

    /**
     * The {@code host:port} at which others reach it. For a wildcard, that is the IP address by which this machine reaches
     * the peer, or else by its default route: the names of containers and pods are not known outside of them.
     *
     * @param peer a host in the network of those others
     */
    public String advertised(String peer) {
        InetAddress bound = server.getAddress().getAddress();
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
        return server.getAddress().getPort();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
        collections.close();
        registry.close();
    }
}
