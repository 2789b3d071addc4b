package io.hereabouts.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import io.hereabouts.bridge.security.PasswordHash;
import io.hereabouts.model.entity.Category;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.settings.Settings;
import io.hereabouts.schemas.settings.StackSettings;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Disk;
import io.hereabouts.testkit.process.HaProxy;
import io.hereabouts.testkit.process.Ports;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The extension's zip in a HiveMQ CE that runs by itself, started by its own main class. */
@Tag("slow")
class StandaloneHivemqIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
    private static final Duration START = Duration.ofSeconds(90);
    private static final Duration STOP = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    @Test
    void shouldServeNeighborhoodsBesideAnEmbeddedEdge() throws Exception {
        StackSettings settings = Settings.load(
                Optional.empty(),
                Map.of(
                        "data", directory.resolve("stack").toString(),
                        "kafka.port", "0",
                        "mqtt.port", "0",
                        "bridge.topics", "signs/#"),
                Map.of());
        try (EmbeddedStack stack = EmbeddedStack.launch(settings, new SimpleMeterRegistry(), CITY.entities());
                StandaloneHivemq hivemq = StandaloneHivemq.install(
                        directory.resolve("hivemq"),
                        Map.of(
                                "kafka.bootstrap-servers", stack.kafkaServers(),
                                "mqtt.allow-anonymous", "true",
                                "bridge.topics", "signs/#"))) {
            awaitListening(hivemq);
            try (MqttTestClient inside = MqttTestClient.connected(hivemq.port(), "inside");
                    MqttTestClient outside = MqttTestClient.connected(stack.mqttPort(), "outside")) {
                String descriptor = CITY.twoStageDescriptor();
                assertThat(inside.subscribeAsync("t/#", 1, descriptor, "n").join())
                        .isEqualTo(Ack.granted(1));
                assertThat(outside.subscribeAsync("t/#", 1, descriptor, "n").join())
                        .isEqualTo(Ack.granted(1));

                List<String> detectors = CITY.entities().stream()
                        .filter(e -> e.isA(Category.of("detector")))
                        .map(e -> e.id().value())
                        .toList();
                List<CompletableFuture<Ack>> acks = new ArrayList<>();
                for (String detector : detectors) {
                    acks.add(inside.publishAsync("t/in", 1, detector, detector));
                    acks.add(outside.publishAsync("t/out", 1, detector, detector));
                }
                assertThat(acks.stream().map(CompletableFuture::join)).containsOnly(Ack.SUCCESS);

                List<String> expected = twice(new Oracle(CITY.entities(), List.of())
                        .resolve(new DescriptorParser(Settings.descriptorLimits(settings)).parse(descriptor)));
                assertThat(expected).isNotEmpty().hasSizeLessThan(detectors.size());
                await().atMost(START).untilAsserted(() -> {
                    assertThat(inside.payloads()).containsExactlyInAnyOrderElementsOf(expected);
                    assertThat(outside.payloads()).containsExactlyInAnyOrderElementsOf(expected);
                });

                Ack refused =
                        inside.subscribeAsync("t/#", 1, "{\"stages\":[", "bad").join();
                assertThat(refused.code()).isEqualTo(0x83);
                assertThat(refused.reason()).contains("$: malformed JSON at line 1");
                assertThat(inside.isConnected()).isTrue();
            }

            shouldMissNothingWhileHivemqIsStopped(hivemq, stack);
        }
    }

    private static void shouldMissNothingWhileHivemqIsStopped(StandaloneHivemq hivemq, EmbeddedStack stack)
            throws Exception {
        MqttTestClient offline = MqttTestClient.create(hivemq.port(), "offline");
        offline.startSession(3_600);
        offline.subscribe("s", MqttQos.EXACTLY_ONCE);
        retain(offline, "before");
        offline.disconnect();
        hivemq.process().terminate(STOP);
        try (MqttTestClient publisher = MqttTestClient.connected(stack.mqttPort(), "publisher")) {
            for (int i = 0; i < 20; i++) {
                assertThat(publisher
                                .publishAsync("s", 2, String.valueOf(i), "zone/1")
                                .join())
                        .isEqualTo(Ack.SUCCESS);
            }
        }
        MqttTestClient elsewhere = MqttTestClient.create(stack.mqttPort(), "elsewhere");
        elsewhere.connect();
        retain(elsewhere, "meanwhile");
        elsewhere.disconnect();
        hivemq.restart();
        awaitListening(hivemq);
        assertThat(offline.resumeSession(0)).isTrue();
        await().atMost(START).untilAsserted(() -> assertThat(offline.payloads())
                .containsExactlyElementsOf(
                        IntStream.range(0, 20).mapToObj(String::valueOf).toList()));
        offline.subscribe("signs/1", MqttQos.EXACTLY_ONCE);
        await().atMost(START)
                .untilAsserted(() -> assertThat(offline.payloads()).hasSize(21).endsWith("meanwhile"));
        offline.disconnect();
    }

    private static void retain(MqttTestClient client, String payload) {
        client.blocking()
                .publish(MqttPackets.message("signs/1", MqttQos.AT_LEAST_ONCE, payload)
                        .extend()
                        .retain(true)
                        .build());
    }

    @Test
    void shouldNotOpenTheBrokerWithoutKafka() throws Exception {
        int kafkaPort = Ports.free();
        try (StandaloneHivemq hivemq = StandaloneHivemq.install(
                directory.resolve("hivemq"),
                Map.of("kafka.bootstrap-servers", "127.0.0.1:" + kafkaPort, "kafka.start-timeout", "10s"))) {
            await().atMost(START).until(() -> {
                assertThat(hivemq.listens()).isFalse();
                return !hivemq.process().isAlive();
            });
            assertThat(hivemq.process().awaitExit(STOP)).isEqualTo(1);
            assertThat(hivemq.process().output())
                    .contains("waits: Kafka at 127.0.0.1:" + kafkaPort + " does not answer")
                    .contains("HiveMQ ends because Hereabouts cannot start: Kafka at 127.0.0.1:" + kafkaPort);

            // what a supervisor then does: HiveMQ must not have marked the extension as disabled
            try (EmbeddedKafka kafka = kafka(kafkaPort)) {
                hivemq.restart();
                awaitListening(hivemq);
                await().atMost(START)
                        .until(() ->
                                hivemq.process().output().contains("is ready, Kafka at " + kafka.bootstrapServers()));
                assertThat(catchThrowable(() -> MqttTestClient.connected(hivemq.port(), "client")))
                        .as("neither a security file nor anonymous access is configured")
                        .hasMessageContaining("NOT_AUTHORIZED");
                hivemq.process().terminate(STOP);
            }
        }
    }

    /** With the topics, and nobody else. */
    private EmbeddedKafka kafka(int port) throws Exception {
        EmbeddedKafka kafka = EmbeddedKafka.launch(directory.resolve("kafka"), port);
        TopicCatalogue topics = TopicCatalogue.withPartitions(12);
        try (TopicAdmin admin = new TopicAdmin(KafkaConnection.to(kafka.bootstrapServers()), topics)) {
            admin.create(topics.fixed());
        }
        return kafka;
    }

    @Test
    void shouldExitOnSigtermWhileItWaitsForKafka() throws Exception {
        int kafkaPort = Ports.free();
        try (StandaloneHivemq hivemq = StandaloneHivemq.install(
                directory.resolve("hivemq"),
                Map.of("kafka.bootstrap-servers", "127.0.0.1:" + kafkaPort, "kafka.start-timeout", "10m"))) {
            await().atMost(START)
                    .until(() -> hivemq.process().output().contains("waits: Kafka at 127.0.0.1:" + kafkaPort));

            assertThat(hivemq.process().terminate(STOP)).isEqualTo(ChildProcess.SIGTERM_EXIT_CODE);
        }
    }

    /** As in docker-compose.yml. */
    @Test
    void shouldRunBehindHaProxyAndTakeLittleDiskSpaceWithTheAgent() throws Exception {
        Path home = directory.resolve("hivemq");
        Path file = Files.writeString(
                directory.resolve("security.yaml"),
                "users: {alice: {password: '" + PasswordHash.of("secret") + "', roles: [chat]}}\n"
                        + "roles: {chat: {publish: [{topics: chat/#}], subscribe: [{topics: chat/#}]}}\n");
        try (EmbeddedKafka kafka = kafka(0);
                StandaloneHivemq hivemq = StandaloneHivemq.install(
                        home,
                        Map.of(
                                "kafka.bootstrap-servers", kafka.bootstrapServers(),
                                "security.file", file.toString(),
                                "mqtt.proxy-protocol", "true"),
                        "-javaagent:extensions/hereabouts/agent/storage-layout.jar");
                HaProxy haproxy =
                        HaProxy.start(HaProxy.Header.PROXY_V2, List.of(HaProxy.Backend.unchecked(hivemq.port())))) {
            awaitListening(hivemq);
            MqttTestClient guesser = MqttTestClient.builder(haproxy.port(), "guesser")
                    .credentials("alice", "wrong")
                    .configure(options ->
                            options.transportConfig().localAddress("127.0.0.7").applyTransportConfig())
                    .build();
            assertThat(guesser.tryConnect()).isEqualTo(0x86);
            await().untilAsserted(() -> assertThat(hivemq.process().output()).contains(" address=127.0.0.7 "));

            MqttTestClient alice = MqttTestClient.builder(haproxy.port(), "alice")
                    .credentials("alice", "secret")
                    .build()
                    .connect();
            for (int i = 0; i < 300; i++) {
                alice.blocking()
                        .publish(MqttPackets.message("chat/" + i, MqttQos.AT_LEAST_ONCE, "x")
                                .extend()
                                .retain(true)
                                .build());
            }
            assertThat(Disk.allocatedMegabytes(home.resolve("data"))).isLessThan(50);

            hivemq.process().kill();
            hivemq.restart();
            awaitListening(hivemq);
            try (MqttTestClient late = MqttTestClient.builder(haproxy.port(), "late")
                    .credentials("alice", "secret")
                    .build()) {
                late.connect().subscribe("chat/#", MqttQos.AT_LEAST_ONCE);
                await().atMost(STOP)
                        .untilAsserted(() -> assertThat(late.payloads()).hasSize(300));
            }
        }
    }

    @Test
    void shouldAuthenticateAndAuthorizeByTheSecurityFile() throws Exception {
        Path file = Files.writeString(
                directory.resolve("security.yaml"),
                "users: {alice: {password: '" + PasswordHash.of("secret") + "', roles: [chat]}}\n"
                        + "roles: {chat: {publish: [{topics: chat/#}]}}\n");
        try (EmbeddedKafka kafka = kafka(0);
                StandaloneHivemq hivemq = StandaloneHivemq.install(
                        directory.resolve("hivemq"),
                        Map.of(
                                "kafka.bootstrap-servers",
                                kafka.bootstrapServers(),
                                "security.file",
                                file.toString()))) {
            awaitListening(hivemq);
            assertThat(catchThrowable(() -> MqttTestClient.connected(hivemq.port(), "client")))
                    .hasMessageContaining("NOT_AUTHORIZED");
            MqttTestClient alice = MqttTestClient.builder(hivemq.port(), "alice")
                    .credentials("alice", "secret")
                    .build();
            alice.connect();
            alice.publish("chat/x", MqttQos.AT_LEAST_ONCE, "");
            assertThat(catchThrowable(() -> alice.publish("traffic", MqttQos.AT_LEAST_ONCE, "")))
                    .isInstanceOf(Mqtt5PubAckException.class);
        }
    }

    private static void awaitListening(StandaloneHivemq hivemq) {
        await().atMost(START).until(() -> {
            assertThat(hivemq.process().isAlive()).as("HiveMQ runs").isTrue();
            return hivemq.listens();
        });
    }

    private static List<String> twice(Iterable<String> ids) {
        List<String> all = new CopyOnWriteArrayList<>();
        for (int i = 0; i < 2; i++) {
            ids.forEach(all::add);
        }
        return all;
    }
}
