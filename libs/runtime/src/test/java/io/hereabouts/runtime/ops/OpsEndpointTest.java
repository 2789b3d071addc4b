package io.hereabouts.runtime.ops;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.testkit.process.StalledConnections;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OpsEndpointTest {

    private static final OpsAddress ANY_PORT = new OpsAddress("127.0.0.1", 0);

    private final HttpClient http = HttpClient.newHttpClient();
    private final ProcessHealth health = new ProcessHealth(List.of("world", "router"), Duration.ofSeconds(1));

    /** A health check that returns the values that the test sets. */
    private static class Scripted implements HealthCheck {
        private volatile Optional<String> dead = Optional.empty();
        private volatile List<String> notReady = List.of();

        @Override
        public Optional<String> dead() {
            return dead;
        }

        @Override
        public List<String> notReady() {
            return notReady;
        }
    }

    @Test
    void shouldRefuseAnAnswerThatIsTooLargeWithoutBuildingIt() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health)) {
            endpoint.serve("GET", "/huge", List.of(), request -> Collections.nCopies(50_000, "x".repeat(1 << 20)));

            assertThat(get(endpoint, "/huge").statusCode()).isEqualTo(422);
        }
    }

    @Test
    void shouldRefuseParametersInABodyInsteadOfIgnoringThem() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health)) {
            endpoint.serve("POST", "/prune", List.of("dry-run"), request -> "pruned");
            HttpRequest request = HttpRequest.newBuilder(get(endpoint, "/prune").uri())
                    .POST(HttpRequest.BodyPublishers.ofString("dry-run=true"))
                    .build();

            assertThat(http.send(request, HttpResponse.BodyHandlers.ofString()).statusCode())
                    .isEqualTo(400);
        }
    }

    @Test
    void shouldNotBeReadyBeforeTheLastComponentIs() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health)) {
            assertThat(get(endpoint, "/health/live").statusCode()).isEqualTo(200);
            assertThat(get(endpoint, "/health/ready").statusCode()).isEqualTo(503);

            health.watch("world", new Scripted());
            health.starting("router", "Kafka does not answer");

            HttpResponse<String> starting = get(endpoint, "/health/ready");
            assertThat(starting.statusCode()).isEqualTo(503);
            assertThat(starting.headers().firstValue("content-type")).hasValue("application/json");
            JsonNode body = new ObjectMapper().readTree(starting.body());
            assertThat(body.path("ready").booleanValue()).isFalse();
            assertThat(body.path("components").toString())
                    .isEqualTo(
                            "[{\"component\":\"world\",\"state\":\"ready\",\"reasons\":[]},"
                                    + "{\"component\":\"router\",\"state\":\"not_ready\",\"reasons\":[\"Kafka does not answer\"]}]");

            health.watch("router", new Scripted());
            assertThat(get(endpoint, "/health/ready").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void shouldCheckAgainEachTime() throws Exception {
        Scripted router = new Scripted();
        health.watch("world", new Scripted());
        health.watch("router", router);
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health)) {
            assertThat(get(endpoint, "/health/ready").statusCode()).isEqualTo(200);

            router.notReady = List.of("rebalances");
            assertThat(get(endpoint, "/health/ready").body()).contains("rebalances");
            assertThat(get(endpoint, "/health/live").statusCode()).isEqualTo(200);

            router.notReady = List.of();
            assertThat(get(endpoint, "/health/ready").statusCode()).isEqualTo(200);

            router.dead = Optional.of("stopped");
            assertThat(get(endpoint, "/health/live").statusCode()).isEqualTo(503);
            assertThat(get(endpoint, "/health/ready").body()).contains("\"dead\"", "stopped");

            health.stopping();
            assertThat(get(endpoint, "/health/live").statusCode()).isEqualTo(200);
            assertThat(get(endpoint, "/health/ready").body()).contains("is stopping");
        }
    }

    @Test
    void shouldNotHangOrFailWithAComponent() throws Exception {
        CountDownLatch never = new CountDownLatch(1);
        health.watch("world", new Scripted() {
            @Override
            public List<String> notReady() {
                try {
                    never.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
                return List.of();
            }
        });
        health.watch("router", new Scripted() {
            @Override
            public List<String> notReady() {
                throw new IllegalStateException("a bug");
            }
        });
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health)) {
            HttpResponse<String> answer = get(endpoint, "/health/ready");

            assertThat(answer.statusCode()).isEqualTo(503);
            assertThat(answer.body()).contains("timed out after 1000 ms", "a bug");
            assertThat(get(endpoint, "/health/live").statusCode()).isEqualTo(200);
        } finally {
            never.countDown();
        }
    }

    @Test
    void shouldServeMetricsInPrometheusFormat() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health)) {
            endpoint.metrics()
                    .counter("hereabouts.edge.dropped", "reason", "offline", "qos", "0")
                    .increment(3);

            HttpResponse<String> metrics = get(endpoint, "/metrics");

            assertThat(metrics.statusCode()).isEqualTo(200);
            assertThat(metrics.headers().firstValue("content-type"))
                    .hasValue("text/plain; version=0.0.4; charset=utf-8");
            assertThat(metrics.body().lines())
                    .contains("hereabouts_edge_dropped_total{qos=\"0\",reason=\"offline\"} 3.0")
                    .anyMatch(line -> line.startsWith("jvm_memory_used_bytes{"))
                    .anyMatch(line -> line.startsWith("jvm_threads_live_threads "))
                    .anyMatch(line -> line.startsWith("jvm_gc_live_data_size_bytes "));
        }
    }

    @Test
    void shouldServeRoutes() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health)) {
            assertThat(get(endpoint, "/clients?id=a").statusCode()).isEqualTo(404);
            endpoint.serve(
                    "GET",
                    "/clients",
                    List.of("id"),
                    request -> Optional.ofNullable(request.parameters().get("id"))
                            .filter("a/b&c"::equals)
                            .orElseThrow(() -> new HttpStatusException(404, "none")));

            HttpResponse<String> found = get(endpoint, "/clients?id=a%2Fb%26c");

            assertThat(found.statusCode()).isEqualTo(200);
            assertThat(found.headers().firstValue("content-type")).hasValue("application/json");
            assertThat(found.body().strip()).isEqualTo("\"a/b&c\"");
            assertThat(get(endpoint, "/clients?id=other").statusCode()).isEqualTo(404);
            assertThat(get(endpoint, "/clients?id=a&id=b").statusCode()).isEqualTo(400);
            assertThat(get(endpoint, "/clients?ids=a").body())
                    .isEqualTo("ids: unknown parameter, expected one of id; did you mean id?\n");
            assertThat(get(endpoint, "/").body()).contains("GET /clients");
        }
    }

    @Test
    void shouldRefuseRoutesToWebPages() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health);
                Socket rebound = new Socket(InetAddress.getLoopbackAddress(), endpoint.port())) {
            AtomicInteger calls = new AtomicInteger();
            endpoint.serve("POST", "/count", List.of(), request -> calls.incrementAndGet());
            endpoint.serve("GET", "/count", List.of(), request -> calls.get());
            var post = request(endpoint, "/count").POST(BodyPublishers.noBody());

            assertThat(send(post).statusCode()).isEqualTo(200);
            assertThat(send(post.header("Origin", "https://example.org")).statusCode())
                    .isEqualTo(403);
            assertThat(calls).hasValue(1);
            rebound.getOutputStream()
                    .write("GET /count HTTP/1.0\r\nHost: example.org\r\n\r\n".getBytes(StandardCharsets.UTF_8));
            assertThat(rebound.getInputStream())
                    .asString(StandardCharsets.UTF_8)
                    .startsWith("HTTP/1.1 403");
        }
    }

    @Test
    void shouldAdvertiseAnAddressOfThisMachineForAWildcard() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(new OpsAddress("0.0.0.0", 0), health)) {
            URI advertised = URI.create("http://" + endpoint.advertised("localhost"));

            assertThat(advertised).hasPort(endpoint.port());
            assertThat(NetworkInterface.getByInetAddress(InetAddress.getByName(advertised.getHost())))
                    .isNotNull();
        }
    }

    @Test
    void shouldAnswerNothingElse() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health)) {
            assertThat(get(endpoint, "/metricsx").statusCode()).isEqualTo(404);
            assertThat(get(endpoint, "/").statusCode()).isEqualTo(404);
            assertThat(send(request(endpoint, "/metrics").POST(BodyPublishers.ofString("x")))
                            .statusCode())
                    .isEqualTo(405);
            HttpResponse<String> head = send(request(endpoint, "/health/live").method("HEAD", BodyPublishers.noBody()));
            assertThat(head.statusCode()).isEqualTo(200);
            assertThat(head.body()).isEmpty();
        }
    }

    @Test
    void shouldRefuseTooManyHeaderFields() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health)) {
            HttpRequest.Builder request = request(endpoint, "/health/live");
            for (int i = 0; i < 200; i++) {
                request.header("Field-" + i, "x");
            }
            assertThat(send(request).statusCode()).isEqualTo(431);
        }
    }

    @Test
    void shouldSayWhichSettingToChangeWhenThePortIsTaken() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health)) {
            OpsAddress taken = new OpsAddress("127.0.0.1", endpoint.port());

            assertThatThrownBy(() -> OpsEndpoint.open(taken, health))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("127.0.0.1:" + endpoint.port())
                    .hasMessageContainingAll("the port is in use. Is Hereabouts already running?", "set http.port");
        }
        assertThatThrownBy(() -> new OpsAddress("127.0.0.1", 65_536))
                .hasMessage("http.port is 65536, expected 0 to 65535");
    }

    @ParameterizedTest
    @ValueSource(strings = {"G", "POST /metrics HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n{"})
    @Timeout(60)
    @Tag("extended")
    void shouldAnswerWhileThousandsOfRequestsAreUnfinished(String beginning) throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health);
                var oldest = new StalledConnections(endpoint.port());
                var newest = new StalledConnections(endpoint.port())) {
            oldest.open(2_700, beginning);
            newest.open(300, beginning);

            assertThat(get(endpoint, "/health/live").statusCode()).isEqualTo(200);
            assertThat(newest.unanswered()).isEqualTo(300);
            await().until(() -> oldest.unanswered() + newest.unanswered() <= 2_048);
        }
    }

    @Test
    @Timeout(60)
    void shouldCloseConnectionsWhoseHeadersTakeTooMuchMemory() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health);
                var small = new StalledConnections(endpoint.port());
                var large = new StalledConnections(endpoint.port())) {
            small.open(1, "G");
            large.open(100, "GET / HTTP/1.1\r\n" + "a:b\r\n".repeat(10_000));

            await().atMost(Duration.ofSeconds(25)).until(() -> large.unanswered() < 50);
            assertThat(small.unanswered()).isOne();
        }
    }

    @Test
    @Timeout(60)
    void shouldAnswerWhileClientsDoNotReadTheirResponses() throws Exception {
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, health);
                var stalled = new StalledConnections(endpoint.port())) {
            String large = "x".repeat(5 << 20);
            endpoint.serve("GET", "/large", List.of(), request -> large);
            for (int i = 0; i < 20; i++) {
                stalled.open(1, "GET /large HTTP/1.0\r\n\r\n");
                await().pollInterval(Duration.ofMillis(5)).until(() -> stalled.unanswered() == 0);
            }

            await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().values())
                    .noneMatch(stack -> Arrays.toString(stack).matches(".*(OpsHandler|BufferingHandler).*")));
            assertThat(get(endpoint, "/large").body()).hasSize(large.length() + "''\n".length());
        }
    }

    @Test
    @Timeout(60)
    void shouldAnswerLivenessWhileManyRequestsWaitForReadiness() throws Exception {
        var readiness = new CompletableFuture<List<String>>();
        var slow = new ProcessHealth(List.of(), Duration.ofMinutes(5));
        slow.watch("world", new Scripted() {
            @Override
            public List<String> notReady() {
                return readiness.join();
            }
        });
        try (OpsEndpoint endpoint = OpsEndpoint.open(ANY_PORT, slow);
                var waiting = new StalledConnections(endpoint.port())) {
            waiting.open(500, "GET /health/ready HTTP/1.0\r\n\r\n");

            assertThat(get(endpoint, "/health/live").statusCode()).isEqualTo(200);
            assertThat(waiting.unanswered()).isEqualTo(500);
            readiness.complete(List.of());
            await().until(() -> waiting.unanswered() == 0);
        }
    }

    private HttpResponse<String> get(OpsEndpoint endpoint, String path) throws Exception {
        return send(request(endpoint, path));
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return http.send(request.build(), BodyHandlers.ofString());
    }

    private static HttpRequest.Builder request(OpsEndpoint endpoint, String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + endpoint.port() + path));
    }
}
