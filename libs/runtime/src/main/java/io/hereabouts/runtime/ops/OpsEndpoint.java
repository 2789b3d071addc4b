package io.hereabouts.runtime.ops;

import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.http.QueryParameters;
import io.hereabouts.runtime.http.Shares;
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
import java.util.Optional;
import org.eclipse.jetty.server.handler.ErrorHandler;

/**
 * The HTTP server for operating a process. It serves {@code /metrics} in the Prometheus text format,
 * {@code /health/live}, {@code /health/ready}, and the {@link Route}s that the components of the process add.
 *
 * <p>A process opens the endpoint first and closes it last, so that health checks are also answered during startup and
 * shutdown. Thread-safe.
 */
public final class OpsEndpoint implements AutoCloseable {

    /**
     * The maximum number of server threads. It exceeds the total of the {@link Shares} permits of all routes, so that a
     * thread is always available for the health checks.
     */
    private static final int MAX_THREADS = 128;

    /**
     * The maximum size of the request line and the headers. It is large because the query string of an {@code explain}
     * request can contain a percent-encoded payload of up to 64 KiB.
     */
    private static final int MAX_HEADER_BYTES = 256 << 10;

    /**
     * An IP address for finding the interface of the default route. It is reserved for documentation (RFC 5737), so no
     * more specific route leads to it.
     */
    private static final String DEFAULT_ROUTE_TARGET = "203.0.113.1";

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics collections = new JvmGcMetrics();
    private final InetAddress bound;
    private final OpsHandler handler;
    private final HttpServer server;

    private OpsEndpoint(InetSocketAddress at, ProcessHealth health) throws IOException {
        this.bound = at.getAddress();
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        Gauge.builder("hereabouts.ready", () -> health.wasReady() ? 1 : 0).register(registry);
        this.handler = new OpsHandler(registry, health, bound.isLoopbackAddress());
        var limits = new HttpServer.Limits(MAX_THREADS, MAX_HEADER_BYTES, PublicApi.MAX_BODY_BYTES);
        this.server = HttpServer.start("hereabouts-http", at, limits, handler, new ErrorHandler());
        // These metrics are added last, because their listeners would stay in the JVM if the server failed to start.
        collections.bindTo(registry);
    }

    /**
     * Starts the HTTP server.
     *
     * @throws IOException if the server cannot listen on the address; the message names the settings to change
     */
    public static OpsEndpoint open(OpsAddress address, ProcessHealth health) throws IOException {
        InetSocketAddress at = new InetSocketAddress(address.host(), address.port());
        if (at.isUnresolved()) {
            throw new IOException("http.host is '" + address.host() + "', which is not an address of this machine");
        }
        try {
            return new OpsEndpoint(at, health);
        } catch (IOException e) {
            throw new IOException(
                    AddressAdvice.cannotListen(address.host(), address.port(), "http", "http.port", e), e);
        }
    }

    /**
     * Returns the registry in which the components of the process register their metrics. It already contains the
     * metrics of the JVM.
     */
    public MeterRegistry metrics() {
        return registry;
    }

    /**
     * Adds a route for a method and a path, such as {@code GET /clients}. Requests that come from a web page in a
     * browser are rejected with status 403.
     *
     * @param parameters the names of the query parameters that the route accepts; any other parameter is rejected with
     *     status 400
     */
    public void serve(String method, String path, List<String> parameters, Route route) {
        handler.serve(method, path, QueryParameters.of(parameters), route);
    }

    /**
     * Passes all requests whose path begins with the given prefix to an API. Like the metrics, that API requires no
     * credentials.
     */
    public void mount(String path, PublicApi api) {
        handler.mount(path, api);
    }

    /**
     * Returns the {@code host:port} at which other processes can reach this endpoint.
     *
     * <p>If the server is bound to a wildcard address, the host is the local IP address from which this machine reaches
     * {@code peer}, or else the address of the default route. The host name is not used, because the names of
     * containers and pods cannot be resolved from outside.
     *
     * @param peer a host in the same network as the other processes
     */
    public String advertised(String peer) {
        InetAddress host = bound.isAnyLocalAddress()
                ? localAddressFor(peer)
                        .or(() -> localAddressFor(DEFAULT_ROUTE_TARGET))
                        .orElseGet(InetAddress::getLoopbackAddress)
                : bound;
        return (host instanceof Inet6Address ? "[" + host.getHostAddress() + "]" : host.getHostAddress()) + ":"
                + port();
    }

    /**
     * Returns the local IP address from which this machine reaches a host, or empty if that is a loopback address or
     * there is no route. No packet is sent, because connecting a datagram socket only looks up the route.
     */
    private static Optional<InetAddress> localAddressFor(String peer) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(peer, 9));
            return Optional.of(socket.getLocalAddress())
                    .filter(local -> !local.isLoopbackAddress() && !local.isAnyLocalAddress());
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns the port on which the server listens, which is useful if port 0 was requested. */
    public int port() {
        return server.port();
    }

    @Override
    public void close() {
        server.close();
        collections.close();
        registry.close();
    }
}
