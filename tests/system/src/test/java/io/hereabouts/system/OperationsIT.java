package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.StartException;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the health probes and Prometheus metrics of real processes, in normal operation and while Kafka is down. */
@Tag("slow")
class OperationsIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
    private static final Duration SOON = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    @AutoClose
    private final Warnings warnings = new Warnings();

    @Test
    @Tag("chaos")
    void shouldExposeMetricsAndBeNotReadyWhileKafkaIsDown() throws Exception {
        EmbeddedKafka kafka = EmbeddedKafka.launch(directory.resolve("kafka"), 0);
        StackSettings settings = settings(Map.of(
                "kafka.bootstrap-servers",
                kafka.bootstrapServers(),
                "edge.publish-timeout",
                "3s",
                "http.port",
                "0",
                "topics.partitions",
                "2"));
        ProcessHealth health = EmbeddedStack.health();
        try (OpsEndpoint endpoint = OpsEndpoint.open(Settings.opsAddress(settings), health)) {
            Http http = new Http(endpoint.port());
            assertThat(http.get("/health/ready").body()).contains("edge", "has not started");
            try (EmbeddedStack stack =
                    EmbeddedStack.launch(settings, endpoint.metrics(), CITY.entities(), health, line -> {})) {
                await().atMost(SOON)
                        .untilAsserted(() ->
                                assertThat(http.get("/health/ready").body()).contains("\"ready\":true"));
                publish(stack.mqttPort());

                await().atMost(SOON).untilAsserted(() -> {
                    Map<String, Double> metrics = http.metrics();
                    assertThat(metrics)
                            .containsEntry("hereabouts_edge_latency_seconds_count{qos=\"1\"}", 10.0)
                            .containsEntry("hereabouts_edge_latency_seconds_bucket{qos=\"1\",le=\"+Inf\"}", 10.0)
                            .containsEntry("hereabouts_edge_delivered_total{qos=\"1\"}", 10.0)
                            .containsEntry("hereabouts_edge_published_total{qos=\"1\"}", 10.0)
                            .containsEntry("hereabouts_router_publications_total", 10.0)
                            .containsEntry("hereabouts_router_partitions", 2.0)
                            .containsEntry("hereabouts_router_lag", 0.0);
                    assertThat(metrics.get("hereabouts_edge_latency_seconds_sum{qos=\"1\"}"))
                            .isBetween(0.0, 60.0);
                    assertThat(metrics.get("hereabouts_router_pairs")).isPositive();
                    assertThat(metrics.get("hereabouts_router_index_bytes")).isPositive();
                    assertThat(metrics.entrySet())
                            .anySatisfy(sample -> {
                                assertThat(sample.getKey()).startsWith("hereabouts_edge_lag{");
                                assertThat(sample.getValue()).isZero();
                            })
                            .anyMatch(sample -> sample.getKey().startsWith("jvm_memory_used_bytes{"));
                });

                MqttTestClient client = MqttTestClient.connected(stack.mqttPort(), "away");
                kafka.close();
                await().atMost(SOON)
                        .untilAsserted(
                                () -> assertThat(http.get("/health/ready").body())
                                        .contains("{\"component\":\"router\",\"state\":\"not_ready\"")
                                        .contains("{\"component\":\"resolver\",\"state\":\"not_ready\"")
                                        .contains("{\"component\":\"edge\",\"state\":\"not_ready\"")
                                        .contains("Kafka at " + stack.kafkaServers() + " does not answer"));
                try (client) {
                    assertThat(client.publishAsync("t", 1, "x", CITY.centralZone())
                                    .join()
                                    .refused())
                            .isTrue();
                }
                await().atMost(SOON)
                        .untilAsserted(
                                () -> assertThat(http.get("/health/ready").body())
                                        .contains("Kafka does not answer: publications are refused"));
                assertThat(http.status("/health/ready")).isEqualTo(503);
                assertThat(http.status("/health/live")).isEqualTo(200);

                kafka = EmbeddedKafka.launch(directory.resolve("kafka"), kafka.port());
                await().atMost(SOON).until(() -> http.status("/health/ready") == 200);
                warnings.awaitOneOutageOf("Kafka at " + stack.kafkaServers());
            }
        } finally {
            kafka.close();
        }
    }

    private static void publish(int port) throws Exception {
        List<String> received = new CopyOnWriteArrayList<>();
        String entity = CITY.centralZone();
        String descriptor = "{\"stages\":[{\"references\":[\"" + entity
                + "\"],\"categories\":[\"zone\"],\"where\":{\"relation\":\"touches\"}}]}";
        String neighbor = "zone/" + (Integer.parseInt(entity.substring("zone/".length())) + 1);
        try (MqttTestClient client = MqttTestClient.connected(port, "client", p -> received.add("one"))) {
            assertThat(client.subscribeAsync("t", 1, descriptor, "n").join()).isEqualTo(Ack.granted(1));
            for (int i = 0; i < 10; i++) {
                assertThat(client.publishAsync("t", 1, "x", neighbor).join()).isEqualTo(Ack.SUCCESS);
            }
            await().atMost(SOON).until(() -> received.size() == 10);
        }
    }

    @Test
    void shouldStartBeforeKafkaAndItsTopicsAndStopCleanly() throws Exception {
        int kafkaPort = Ports.free();
        int httpPort = Ports.free();
        KafkaConnection kafka = KafkaConnection.to("127.0.0.1:" + kafkaPort);
        Http http = new Http(httpPort);
        try (ChildProcess router = Launcher.command("router")
                .heap(256)
                .settings(Map.of(
                        "kafka.bootstrap-servers", kafka.bootstrapServers(), "http.port", String.valueOf(httpPort)))
                .start()) {
            await().atMost(SOON).until(() -> http.status("/health/ready") == 503);
            await().atMost(SOON)
                    .untilAsserted(() -> assertThat(http.get("/health/ready").body())
                            .contains("Kafka at 127.0.0.1:" + kafkaPort + " does not answer"));
            assertThat(http.status("/health/live")).isEqualTo(200);

            try (EmbeddedKafka started = EmbeddedKafka.launch(directory.resolve("kafka"), kafkaPort)) {
                await().atMost(SOON)
                        .untilAsserted(
                                () -> assertThat(http.get("/health/ready").body())
                                        .contains("hereabouts.publications", "run 'hereabouts topics init'"));
                StackSettings settings = settings(Map.of("kafka.bootstrap-servers", started.bootstrapServers()));
                try (TopicAdmin admin = new TopicAdmin(kafka, Settings.topics(settings))) {
                    admin.create(Settings.topics(settings).fixed());
                }
                router.awaitReady();
                assertThat(http.status("/health/ready")).isEqualTo(200);
                assertThat(http.metrics()).containsEntry("hereabouts_router_partitions", 12.0);
                assertThat(http.get("/registry/subjects").body()).contains("hereabouts.publications-value");

                assertThat(router.terminate(Duration.ofSeconds(30)))
                        .as("128 + SIGTERM")
                        .isEqualTo(143);
                assertThat(http.status("/health/live")).isZero();
            }
        }
    }

    @Test
    void shouldFailToStartWhenKafkaIsDownOrThePortIsInUse() throws Exception {
        StackSettings settings = settings(
                Map.of("kafka.bootstrap-servers", "127.0.0.1:1", "kafka.start-timeout", "1s", "http.port", "0"));
        List<String> waits = new CopyOnWriteArrayList<>();
        assertThatThrownBy(() -> Component.start(Component.Kind.ROUTER, settings, waits::add))
                .isInstanceOf(StartException.class)
                .hasMessage("router did not start: Kafka at 127.0.0.1:1 does not answer; waited 1 s");
        assertThat(waits).containsExactly("Kafka at 127.0.0.1:1 does not answer");

        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            StackSettings same = settings(Map.of(
                    "kafka.bootstrap-servers", "127.0.0.1:1", "http.port", String.valueOf(taken.getLocalPort())));
            assertThatThrownBy(() -> Component.start(Component.Kind.EDGE, same, waits::add))
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("http.port");
        }
    }

    private StackSettings settings(Map<String, String> more) throws Exception {
        Map<String, String> all = new HashMap<>(more);
        all.put("data", directory.toString());
        all.put("mqtt.port", "0");
        return Settings.load(Optional.empty(), all, Map.of());
    }
}
