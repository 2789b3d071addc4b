package io.hereabouts.testkit.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.IntPredicate;

/**
 * A real HAProxy on a free port of 127.0.0.1, which distributes TCP connections to its backends. A backend
 * that refuses a connection is skipped. The process is killed on {@link #close}, or when this JVM exits. Thread-safe.
 */
public final class HaProxy implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long POLL_MILLIS = 20;

    private static final String CONFIG = """
            global
                fd-hard-limit 20000
            defaults
                mode tcp
                timeout connect 5s
                timeout check 5s
                timeout client 1h
                timeout server 1h
            listen backends
                bind 127.0.0.1:%d
                retries 3
                option redispatch 1
                option httpchk GET /health/ready
                default-server %s
            %s
            %s
            frontend status
                mode http
                bind 127.0.0.1:%d
                http-request return status 200 content-type text/plain lf-string %%[nbsrv(backends)]
            """;

    private static final String ROUND_ROBIN = """
            tcp-request connection set-src ipv4(%s)
            balance roundrobin
            default-server inter 200ms rise 1 fall 1
            """;

    static final String AS_SHIPPED = """
            acl is_mqtt req.payload(0,1) -m bin 10
            acl is_complete req.payload(0,0),mqtt_is_valid
            tcp-request inspect-delay 3s
            tcp-request content set-var(sess.key) src if !is_mqtt
            tcp-request content accept if !is_mqtt or !is_complete
            tcp-request content set-var(sess.key,ifnotempty) req.payload(0,0),mqtt_field_value(connect,client_identifier)
            balance hash var(sess.key)
            hash-type consistent
            default-server weight 256
            default-server inter 1s rise 1 fall 2
            """;

    /**
     * A server on 127.0.0.1 to which HAProxy forwards connections.
     *
     * @param httpPort the port on which HAProxy checks {@code /health/ready}; if empty, the server
     *     always counts as ready
     */
    public record Backend(int port, OptionalInt httpPort) {

        /** Returns a backend that receives connections only while its readiness check succeeds. */
        public static Backend checked(int port, int httpPort) {
            return new Backend(port, OptionalInt.of(httpPort));
        }

        public static Backend unchecked(int port) {
            return new Backend(port, OptionalInt.empty());
        }
    }

    /** The PROXY protocol header, if any, that HAProxy sends first on each connection to a backend. */
    public enum Header {
        NONE(""),
        PROXY_V1("send-proxy"),
        PROXY_V2("send-proxy-v2");

        private final String option;

        Header(String option) {
            this.option = option;
        }
    }

    private final Process process;
    private final int port;
    private final Http status;

    private HaProxy(Process process, int port, Http status) {
        this.process = process;
        this.port = port;
        this.status = status;
    }

    /**
     * Starts an HAProxy that chooses backends round-robin, and waits until it listens. A backend counts as ready until
     * its first check has failed.
     *
     * @throws IllegalStateException if HAProxy does not start; it prints the reason to standard error
     * @throws UncheckedIOException if HAProxy is not installed
     */
    public static HaProxy start(Header header, List<Backend> backends) throws InterruptedException {
        return start(header, "127.0.0.1", backends);
    }

    /** Starts an HAProxy whose PROXY headers say that all clients have the given IPv4 address. */
    public static HaProxy start(Header header, String clientAddress, List<Backend> backends)
            throws InterruptedException {
        return launch(header, ROUND_ROBIN.formatted(clientAddress), backends);
    }

    /**
     * Starts an HAProxy that chooses and checks its backends as {@code deploy/docker/haproxy.cfg} does.
     *
     * @param source the loopback address from which HAProxy connects to the backends
     */
    public static HaProxy startAsShipped(Header header, String source, List<Backend> backends)
            throws InterruptedException {
        return launch(header, AS_SHIPPED + "source " + source, backends);
    }

    private static HaProxy launch(Header header, String balancing, List<Backend> backends) throws InterruptedException {
        int port = Ports.free();
        int statusPort = Ports.free();
        StringBuilder servers = new StringBuilder();
        for (Backend backend : backends) {
            servers.append("    server port-%1$d 127.0.0.1:%1$d".formatted(backend.port()));
            backend.httpPort().ifPresent(http -> servers.append(" check port ").append(http));
            servers.append('\n');
        }
        try {
            Path config = Files.createTempFile("hereabouts-haproxy", ".cfg");
            try {
                Files.writeString(config, CONFIG.formatted(port, header.option, balancing, servers, statusPort));
                Process process = new ProcessBuilder(program(), "-db", "-f", config.toString())
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
                Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
                HaProxy started = new HaProxy(process, port, new Http(statusPort));
                started.await(ready -> true, "to listen");
                return started;
            } finally {
                Files.delete(config);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot start HAProxy, which ./verify installs: " + e.getMessage(), e);
        }
    }

    /** Validates a configuration file with {@code haproxy -c}. A warning counts as a failure. */
    public static Command.Result check(Path config) {
        return Command.run(
                List.of(program(), "-c", "-dW", "-f", config.toAbsolutePath().toString()));
    }

    public int port() {
        return port;
    }

    /** Waits up to a minute until HAProxy considers exactly {@code count} backends ready. */
    public void awaitReadyBackends(int count) throws InterruptedException {
        await(ready -> ready == count, "to have " + count + " ready backends");
    }

    /** Kills HAProxy, which closes all its connections. */
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    private void await(IntPredicate readyBackends, String what) throws InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (readyBackends().stream().noneMatch(readyBackends)) {
            if (!process.isAlive()) {
                throw new IllegalStateException("HAProxy exited with code " + process.exitValue());
            }
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException(
                        "Timed out after " + TIMEOUT.toSeconds() + " s waiting for HAProxy " + what);
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Returns the number of ready backends, or empty if HAProxy does not answer. */
    private OptionalInt readyBackends() throws InterruptedException {
        try {
            return OptionalInt.of(Integer.parseInt(status.get("/").body()));
        } catch (IOException e) {
            return OptionalInt.empty();
        }
    }

    /**
     * Returns the HAProxy executable. Debian installs it in {@code /usr/sbin}, which is not on the path of ordinary
     * users.
     */
    private static String program() {
        return Files.isExecutable(Path.of("/usr/sbin/haproxy")) ? "/usr/sbin/haproxy" : "haproxy";
    }
}
