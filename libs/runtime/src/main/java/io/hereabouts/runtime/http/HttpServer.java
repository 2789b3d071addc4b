package io.hereabouts.runtime.http;

import java.io.IOException;
import java.net.InetSocketAddress;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;

/**
 * A Jetty server whose threads and memory cannot be exhausted by slow clients. Its handler is called only when the
 * whole request has arrived, and never waits for a client to read the response. Thread-safe.
 */
public final class HttpServer implements AutoCloseable {

    /**
     * The name of the request attribute that contains the body as a {@code byte[]}. A body that is longer than
     * {@link Limits#bodyBytes} may be incomplete, so the handler must reject it.
     */
    public static final String BODY = HttpServer.class.getName() + ".body";

    /**
     * The name of the response header that disables buffering. If its value is {@code no}, each write is sent to the
     * client at once. The header has the same meaning in nginx.
     */
    public static final String BUFFERING_HEADER = "X-Accel-Buffering";

    /**
     * The name of a header that every request of a webhook has. The server refuses such requests, so that a webhook can
     * neither use the trackers' access to the ports of Hereabouts, nor cause an endless chain of events.
     */
    public static final String WEBHOOK_ID_HEADER = "webhook-id";

    private static final int MIN_THREADS = 4;

    /** With a low {@code ulimit -n}, a connection for each thread would use up the reserve of file descriptors. */
    private static final int MAX_WORKING_PER_WAITING = 6;

    /**
     * The rules for paths. They are lenient, because an entity id in a path may contain any character, and clients of a
     * schema registry send empty segments. That is safe, because no decoded path is used as a file name. Escapes such
     * as {@code %u0041} are refused, because they are not standard, and Javalin fails on them.
     */
    private static final UriCompliance PATHS = UriCompliance.LEGACY
            .with("hereabouts", UriCompliance.Violation.SUSPICIOUS_PATH_CHARACTERS)
            .without("hereabouts", UriCompliance.Violation.UTF16_ENCODINGS);

    /**
     * The limits of a server.
     *
     * @param threads the maximum number of threads; most of them are started only under load
     * @param headerBytes the maximum size of the request line and the headers together
     * @param bodyBytes the size after which the server stops reading a request body
     */
    public record Limits(int threads, int headerBytes, int bodyBytes) {}

    private final Server server;
    private final int port;

    private HttpServer(Server server, int port) {
        this.server = server;
        this.port = port;
    }

    /**
     * Starts a server on daemon threads.
     *
     * @param name the beginning of the names of the threads
     * @param address the address to listen on; port 0 selects any free port
     * @param errors answers the requests that are refused before they reach the handler, such as malformed ones
     * @throws IOException if the server cannot listen on the address
     */
    public static HttpServer start(
            String name, InetSocketAddress address, Limits limits, Handler handler, Request.Handler errors)
            throws IOException {
        var threads = new QueuedThreadPool(limits.threads(), MIN_THREADS);
        threads.setName(name);
        threads.setDaemon(true);
        var server = new Server(threads, new ScheduledExecutorScheduler(name + "-timer", true), null);
        server.setHandler(new BufferingHandler(handler, limits.bodyBytes()));
        server.setErrorHandler(errors);
        var http = new HttpConfiguration();
        http.setRequestHeaderSize(limits.headerBytes());
        http.setUriCompliance(PATHS);
        var connector = new BoundedConnector(server, http, address.getHostString(), address.getPort());
        server.addConnector(connector);
        // Jetty can accept connections faster than the connector closes the waiting ones. This limit makes it wait.
        int working = Math.min(limits.threads(), MAX_WORKING_PER_WAITING * BoundedConnector.MAX_CONNECTIONS);
        server.addBean(new NetworkConnectionLimit(BoundedConnector.MAX_CONNECTIONS + working, connector));
        connector.open();
        LifeCycle.start(server);
        return new HttpServer(server, connector.getLocalPort());
    }

    public int port() {
        return port;
    }

    public boolean hasFailed() {
        return server.isFailed();
    }

    @Override
    public void close() {
        // Jetty fails to stop if the calling thread is interrupted, so the interrupt flag is cleared and restored
        // afterward.
        boolean interrupted = Thread.interrupted();
        LifeCycle.stop(server);
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
