package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends bad input to the whole stack over a real connection. Each refusal must have a reason code and a reason string,
 * leave no state behind, and keep the client connected.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class RefusalIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    private EmbeddedStack stack;
    private MqttTestClient client;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        StackSettings settings = Settings.load(
                Optional.empty(),
                Map.of(
                        "data",
                        directory.toString(),
                        "kafka.bootstrap-servers",
                        broker.bootstrapServers(),
                        "topics.prefix",
                        broker.prefix(),
                        "mqtt.port",
                        "0",
                        "edge.strict-entities",
                        "true"),
                Map.of());
        stack = EmbeddedStack.launch(settings, new SimpleMeterRegistry(), CITY.entities());
        client = MqttTestClient.connected(stack.mqttPort(), "client");
        // This subscription must survive all refusals.
        assertThat(client.subscribeAsync("kept/#", 1, CITY.oneStageDescriptor(), "kept")
                        .join())
                .isEqualTo(Ack.granted(1));
    }

    @AfterAll
    void stop() {
        client.close();
        stack.close();
    }

    static Stream<Arguments> descriptors() {
        String stage = "\"categories\":[\"detector\"]";
        return Stream.of(
                Arguments.of("malformed JSON", "{\"stages\":[", "$: malformed JSON at line 1"),
                Arguments.of(
                        "unknown relation",
                        stages("{\"references\":[\"zone/1\"]," + stage + ",\"where\":{\"relation\":\"besides\"}}"),
                        "$.stages[0].where.relation: unknown relation"),
                Arguments.of(
                        "unknown reference",
                        stages("{\"references\":[\"zone/none\"]," + stage + "}"),
                        "$.stages[0].references: unknown entity 'zone/none'"),
                Arguments.of(
                        "negative distance",
                        stages("{\"references\":[\"zone/1\"]," + stage
                                + ",\"where\":{\"relation\":\"dwithin\",\"distance\":-1}}"),
                        "$.stages[0].where.distance: expected meters"),
                Arguments.of(
                        "NaN",
                        stages("{\"references\":[\"zone/1\"]," + stage
                                + ",\"where\":{\"relation\":\"dwithin\",\"distance\":NaN}}"),
                        "$: malformed JSON"),
                Arguments.of(
                        "stage cycle",
                        stages("{\"from\":[1]," + stage + "},{\"from\":[0]," + stage + "}"),
                        "$.stages[0].from[0]: expected the index of an earlier stage"),
                Arguments.of(
                        "no category",
                        stages("{\"references\":[\"zone/1\"],\"categories\":[]}"),
                        "$.stages[0].categories: expected at least 1 element"),
                Arguments.of(
                        "60 kB",
                        stages("{\"references\":[\"" + "z".repeat(60_000) + "\"]," + stage + "}"),
                        "the limit is 32768"));
    }

    private static String stages(String stages) {
        return "{\"stages\":[" + stages + "]}";
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("descriptors")
    void shouldRefuseADescriptor(String name, String descriptor, String reason) {
        List<Object> before = dump();

        Ack ack = client.subscribeAsync("refused/#", 1, descriptor, "refused").join();

        assertThat(ack.code()).isEqualTo(0x83);
        assertThat(ack.reason()).contains(reason);
        assertThat(client.isConnected()).isTrue();
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(dump()).isEqualTo(before));
    }

    @Test
    void shouldRefuseASecondEntityAndAnUnknownOne() {
        List<Object> before = dump();

        Ack second = client.publishAsync("a", 1, "x", "zone/1", "zone/2").join();
        Ack unknown = client.publishAsync("a", 1, "x", "zone/none").join();
        Ack known = client.publishAsync("a", 1, "x", "zone/1").join();

        assertThat(second.code()).isEqualTo(0x83);
        assertThat(second.reason()).contains("entity");
        assertThat(unknown.code()).isEqualTo(0x83);
        assertThat(unknown.reason()).contains("zone/none");
        assertThat(known).isEqualTo(Ack.SUCCESS);
        assertThat(client.isConnected()).isTrue();
        assertThat(dump()).isEqualTo(before);
    }

    @Test
    void shouldRefuseTheTopicsOfTheEdgeItself() {
        try (MqttTestClient hostile = MqttTestClient.connected(stack.mqttPort(), "hostile")) {
            assertThat(hostile.subscribeAsync("$hereabouts/uplink", 1).join().refused())
                    .isTrue();
            Ack published =
                    hostile.publishAsync("$hereabouts/n/x/a", 1, "x", "zone/1").join();
            assertThat(published.code()).isEqualTo(0x90);
            assertThat(hostile.isConnected()).isTrue();
        }
    }

    private List<Object> dump() {
        KafkaConnection kafka = stack.wiring().kafka();
        TopicCatalogue topics = stack.wiring().topics();
        return List.of(
                CompactedView.of(kafka, topics.interests()),
                CompactedView.of(kafka, topics.filters()),
                CompactedView.sessions(kafka, topics, SessionKey.SUBSCRIPTION_PREFIX));
    }
}
