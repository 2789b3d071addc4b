package io.hereabouts.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.HaProxy.Backend;
import io.hereabouts.testkit.process.HaProxy.Header;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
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

    @Test
    @SuppressWarnings("try") // one server is closed early
    void shouldChooseTheBackendByClientIdAndSpreadOtherConnects() throws Exception {
        assertThat(Files.readString(Path.of("../../deploy/docker/haproxy.cfg")))
                .contains(HaProxy.AS_SHIPPED
                        .replace("default-server ", "")
                        .lines()
                        .toList());
        try (ServerSocket first = greeter(0);
                ServerSocket second = greeter(1);
                ServerSocket third = greeter(2);
                HaProxy haproxy = HaProxy.startAsShipped(
                        Header.NONE,
                        "127.0.0.1",
                        Stream.of(first, second, third)
                                .map(each -> Backend.unchecked(each.getLocalPort()))
                                .toList())) {
            String plain = "CONNECT { 'MQTT' 04 00 0000 'device-#' }";
            String withWill = "CONNECT { 'MQTT' 05 04 0000 { 11 00000258 26 'a' 'b' } 'device-#' {} 'will' '%s' }";

            List<Integer> byId = backendsOf(haproxy, plain);
            assertThat(byId)
                    .containsOnly(0, 1, 2)
                    .isEqualTo(backendsOf(haproxy, withWill.formatted("x".repeat(9_000))));
            assertThat(backendsOf(haproxy, withWill.formatted("x".repeat(20_000))))
                    .containsOnly(0, 1, 2);
            assertThat(backendsOf(haproxy, plain.replace("device-#", ""))).containsOnly(0, 1, 2);
            assertThat(backendsOf(haproxy, "16 03 01 '#'").stream().distinct())
                    .as("TLS from one address")
                    .hasSize(1);

            third.close();
            // The port still accepts a connection until the thread that waits in accept() has woken up.
            await().untilAsserted(() -> assertThatThrownBy(
                            () -> new Socket(InetAddress.getLoopbackAddress(), third.getLocalPort()).close())
                    .isInstanceOf(ConnectException.class));
            assertThat(backendsOf(haproxy, plain))
                    .zipSatisfy(
                            byId, (now, before) -> assertThat(now).isIn(before == 2 ? List.of(0, 1) : List.of(before)));
        }
    }

    /** Starts a server that sends its number on each connection. */
    private static ServerSocket greeter(int number) throws IOException {
        var server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        new Thread(() -> {
                    while (!server.isClosed()) {
                        try (Socket socket = server.accept()) {
                            socket.getOutputStream().write(number);
                            socket.getInputStream().readAllBytes();
                        } catch (IOException e) {
                            // HAProxy has reset the connection, or the test has closed the server.
                        }
                    }
                })
                .start();
        return server;
    }

    /** Sends the bytes on 30 connections, with their numbers in place of {@code #}, and returns who has answered. */
    private static List<Integer> backendsOf(HaProxy haproxy, String notation) throws IOException {
        List<Integer> backends = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            try (Socket socket = RawMqtt.socket(haproxy.port())) {
                new RawMqtt(socket).send(notation.replace("#", String.valueOf(i)));
                backends.add(socket.getInputStream().read());
            }
        }
        return backends;
    }

    private static List<Integer> fourAnswers(HaProxy haproxy) throws InterruptedException {
        List<Integer> codes = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            codes.add(new Http(haproxy.port()).status("/"));
        }
        return codes;
    }
}
