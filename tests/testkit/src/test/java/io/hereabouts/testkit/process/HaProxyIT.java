package io.hereabouts.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.hereabouts.testkit.process.HaProxy.Backend;
import io.hereabouts.testkit.process.HaProxy.Header;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HaProxyIT {

    /**
     * An HTTP server that answers {@code /} with its own status code, which identifies the server, and closes the
     * connection.
     */
    private static final class Server implements AutoCloseable {
        private final HttpServer http =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        private volatile boolean ready = true;

        Server(int code) throws IOException {
            http.createContext("/", exchange -> {
                boolean check = exchange.getRequestURI().getPath().equals("/health/ready");
                int health = ready ? 200 : 503;
                exchange.getResponseHeaders().add("Connection", "close");
                exchange.sendResponseHeaders(check ? health : code, -1);
                exchange.close();
            });
            http.start();
        }

        Backend backend() {
            return Backend.checked(
                    http.getAddress().getPort(), http.getAddress().getPort());
        }

        @Override
        public void close() {
            http.stop(0);
        }
    }

    @Test
    void shouldTakeTurnsAmongTheBackendsThatAreReady() throws Exception {
        try (Server first = new Server(201);
                Server second = new Server(202);
                HaProxy haproxy = HaProxy.start(Header.NONE, List.of(first.backend(), second.backend()))) {
            haproxy.awaitReadyBackends(2);
            assertThat(fourAnswers(haproxy)).containsExactlyInAnyOrder(201, 202, 201, 202);

            first.ready = false;
            haproxy.awaitReadyBackends(1);
            assertThat(fourAnswers(haproxy)).containsOnly(202);
        }
    }

    @Test
    void shouldAcceptTheConfigurationOfDockerCompose() {
        Command.Result result = HaProxy.check(Path.of("../..", "deploy", "docker", "haproxy.cfg"));
        assertThat(result.exitCode()).as(result.output()).isZero();
    }

    private static List<Integer> fourAnswers(HaProxy haproxy) throws InterruptedException {
        List<Integer> codes = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            codes.add(new Http(haproxy.port()).status("/"));
        }
        return codes;
    }
}
