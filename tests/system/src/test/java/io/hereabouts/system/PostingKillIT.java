package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills the processes of an edge and a console while devices post, with their password in the query. */
class PostingKillIT {

    private static final String PASSWORD = "tangerine";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Set<String> stored = ConcurrentHashMap.newKeySet();
    private final Set<String> refusals = ConcurrentHashMap.newKeySet();
    private final AtomicInteger numbers = new AtomicInteger();

    @Test
    void shouldKeepEveryMessageThatGot200AndRevealNoPassword(@TempDir Path directory) throws Exception {
        Path security =
                Files.writeString(directory.resolve("security.yaml"), """
                users: {anna: {password: '%s', roles: [device]}}
                roles: {device: {publish: [{topics: n}]}}
                """.formatted(Passwords.cheapHash(PASSWORD)));
        int mqtt = Ports.free();
        try (Cluster cluster = new Cluster(directory, 1)) {
            ChildProcess edge = cluster.startEdgeProcess("victim", "mqtt.port=" + mqtt, "security.file=" + security);
            ChildProcess console = cluster.add(
                    cluster.jvm("console", "console.edge=mqtt://127.0.0.1:" + mqtt, "security.file=" + security)
                            .start());
            cluster.startResolver(cluster.newWorld(Cluster.CITY));
            cluster.startRouter();
            MqttTestClient witness = cluster.add(
                    MqttTestClient.connected(cluster.startEdge("other").port(), "witness"));
            witness.subscribe("n", AT_LEAST_ONCE);
            edge.awaitReady();
            int port = console.port("console");
            for (String query :
                    List.of("auth=PW", "auth=anna:PWx", "auth=anna:PW%", "auth=anna:PW&%", "auth=anna:PW&a b")) {
                String refusal = send(port, "POST /api/publish/n?" + query.replace("PW", PASSWORD));
                assertThat(refusal).matches("(?s)HTTP/1.1 40[01].*");
                refusals.add(refusal);
            }
            for (String start : List.of(
                    "GET /api/publish/n",
                    "PUT /api/publish/n",
                    "POST /api/publish/%",
                    "POST /api/publish/other",
                    "POST /api/publish")) {
                refusals.add(send(port, start + "?auth=anna:" + PASSWORD));
            }

            List<CompletableFuture<Void>> devices = startDevices(port);
            await().atMost(TIMEOUT).until(() -> stored.size() >= 200);
            edge.kill();
            devices.forEach(CompletableFuture::join);
            assertThat(postNumber(port)).startsWith("HTTP/1.1 503");
            ChildProcess restarted = cluster.add(edge.restart()).awaitReady();
            await().atMost(TIMEOUT).until(() -> postNumber(port).startsWith("HTTP/1.1 200"));
            String metrics = new Http(console.port("http")).get("/metrics").body()
                    + new Http(restarted.port("http")).get("/metrics").body();
            int beforeSecondKill = stored.size() + 200;
            devices = startDevices(port);
            await().atMost(TIMEOUT).until(() -> stored.size() >= beforeSecondKill);
            restarted.kill();
            console.kill();
            devices.forEach(CompletableFuture::join);

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(witness.payloads()).containsAll(stored));
            assertThat(console.output()).contains("bad_credentials");
            assertThat(List.of(console.output(), edge.output(), restarted.output(), metrics, refusals.toString()))
                    .allSatisfy(text -> assertThat(text)
                            .doesNotContain(
                                    PASSWORD,
                                    HttpAuthenticator.basic("anna", PASSWORD).substring("Basic ".length())));
        }
    }

    /** Each device posts until a request fails. */
    private List<CompletableFuture<Void>> startDevices(int port) {
        return Stream.generate(() -> Background.run(() -> {
                    String answer;
                    do {
                        answer = postNumber(port);
                    } while (answer.startsWith("HTTP/1.1 200"));
                    assertThat(answer).matches("(?s)(HTTP/1.1 503.*)?");
                }))
                .limit(8)
                .toList();
    }

    private String postNumber(int port) {
        int number = numbers.incrementAndGet();
        String answer = send(port, "POST /api/publish/n?auth=anna:" + PASSWORD + "&n=" + number);
        if (answer.startsWith("HTTP/1.1 200")) {
            stored.add("{\"n\":\"" + number + "\"}");
        } else {
            refusals.add(answer);
        }
        return answer;
    }

    /** Returns the whole response, or an empty string if the console has died. A socket can send malformed URLs too. */
    private static String send(int port, String methodAndUrl) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream()
                    .write((methodAndUrl + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
                            .getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        } catch (IOException e) {
            return "";
        }
    }
}
