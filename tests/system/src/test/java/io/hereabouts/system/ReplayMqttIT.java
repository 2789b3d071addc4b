package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.connectors.replay.PaceClock;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayFailedException;
import io.hereabouts.connectors.replay.ReplayProgress;
import io.hereabouts.connectors.replay.ReplayReport;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.connectors.replay.mqtt.MqttPublicationSink;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.FaultProxy;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests a replay over MQTT through an edge: the deliveries to subscribers, refused rows, and a lost connection. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class ReplayMqttIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
    private static final int DETECTORS = 20;
    private static final String MAPPING = """
            {"entity": "{/id}", "to": "{/topic}", "time": "/at", "time-format": "epoch-millis",
             "fields": {"id": "/id", "at": "/at"}}""";

    private Path directory = Path.of("");

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    private EmbeddedStack stack;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        StackSettings settings = Settings.load(
                Optional.empty(),
                Map.of(
                        "data",
                        directory.resolve("data").toString(),
                        "kafka.bootstrap-servers",
                        broker.bootstrapServers(),
                        "topics.prefix",
                        broker.prefix(),
                        "mqtt.port",
                        "0",
                        "mqtt.max-packet",
                        "500000",
                        "edge.strict-entities",
                        "true"),
                Map.of());
        stack = EmbeddedStack.launch(settings, new SimpleMeterRegistry(), CITY.entities());
    }

    @AfterAll
    void stop() {
        stack.close();
    }

    @Test
    void shouldBringEachRowToItsSubscribersInOrderAndCountWhatTheEdgeRefuses() throws Exception {
        Received plain = new Received();
        Received near = new Received();
        StringBuilder csv = rows("order", 3_000);
        for (int i = 0; i < 30; i++) {
            csv.append("detector/nowhere,order,").append(i).append('\n');
        }
        try (MqttTestClient plainClient = MqttTestClient.connected(stack.mqttPort(), "plain", plain::add);
                MqttTestClient nearClient = MqttTestClient.connected(stack.mqttPort(), "near", near::add)) {
            assertThat(plainClient.subscribeAsync("order", 1).join().refused()).isFalse();
            assertThat(nearClient
                            .subscribeAsync("order", 1, CITY.twoStageDescriptor(), "near")
                            .join()
                            .refused())
                    .isFalse();

            ReplayReport report;
            try (PublicationSink sink = MqttPublicationSink.open(edge(stack.mqttPort()), 50, Duration.ofSeconds(30))) {
                report = replay(csv, sink);
            }

            assertThat(report.sent()).isEqualTo(3_030);
            assertThat(report.acknowledged()).isEqualTo(3_000);
            assertThat(report.refused()).isEqualTo(Map.of("0x83 IMPLEMENTATION_SPECIFIC_ERROR", 30L));
            await().atMost(Duration.ofMinutes(1)).until(() -> plain.payloads.size() >= 3_000);
            assertThat(plain.byEntity()).isEqualTo(expected(3_000));
            assertThat(near.byEntity().keySet()).isSubsetOf(plain.byEntity().keySet());
            assertThat(plain.payloads).allMatch(payload -> !payload.contains("nowhere"));
        }
    }

    @Test
    void shouldDeliverTheEventTimeOnceOverMqttAndOverKafka() throws Exception {
        try (MqttTestClient client = MqttTestClient.connected(stack.mqttPort(), "dated");
                PublicationSink mqtt = MqttPublicationSink.open(edge(stack.mqttPort()), 50, Duration.ofSeconds(30));
                PublicationSink kafka = KafkaPublicationSink.open(
                        stack.wiring().kafka(), stack.wiring().topics())) {
            client.subscribe("dated", MqttQos.AT_LEAST_ONCE);

            replay(rows("dated", 1), mqtt);
            replay(rows("dated", 1), kafka);

            await().until(() -> client.received().size() == 2);
            assertThat(client.received())
                    .allSatisfy(each -> assertThat(MqttPackets.propertyValues(each, "event-time"))
                            .containsExactly("1970-01-01T00:00:00Z"));
        }
    }

    @Test
    void shouldResendInOrderWhatALostConnectionLeftUnacknowledged() throws Exception {
        Received received = new Received();
        try (MqttTestClient subscriber = MqttTestClient.connected(stack.mqttPort(), "subscriber", received::add);
                FaultProxy proxy = FaultProxy.to("127.0.0.1", stack.mqttPort());
                MqttPublicationSink sink = MqttPublicationSink.open(edge(proxy.port()), 200, Duration.ofSeconds(60))) {
            assertThat(subscriber.subscribeAsync("cut", 1).join().refused()).isFalse();
            ReplayReport report = replay(rows("cut", 6_000), new DisconnectingSink(sink, proxy, 2_000, true));

            assertThat(report.sent()).isEqualTo(6_000);
            assertThat(report.acknowledged()).isEqualTo(6_000);
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(received.byEntity()).isEqualTo(expected(6_000)));
        }
    }

    @Test
    void shouldFailWithCountsWhenTheEdgeStaysDown() throws Exception {
        try (FaultProxy proxy = FaultProxy.to("127.0.0.1", stack.mqttPort());
                MqttPublicationSink sink = MqttPublicationSink.open(edge(proxy.port()), 10, Duration.ofSeconds(2))) {
            ReplayFailedException e = catchThrowableOfType(
                    ReplayFailedException.class,
                    () -> replay(rows("away", 3_000), new DisconnectingSink(sink, proxy, 500, false)));
            assertThat(e).hasMessageContaining("127.0.0.1:" + proxy.port() + " has not acknowledged anything for 2 s");
            assertThat(e.report().acknowledged()).isBetween(1L, 500L);
            assertThat(e.report().sent())
                    .isBetween(e.report().acknowledged(), e.report().acknowledged() + 10);
        }
        assertThatThrownBy(() -> MqttPublicationSink.open(edge(1), Mqtt5Client.builder(), UserPropertyNames.DEFAULT))
                .isInstanceOf(SinkFailedException.class)
                .hasMessageContaining("cannot connect to 127.0.0.1:1");
    }

    @Test
    void shouldFailAtOnceForAPublicationThatExceedsTheMaximumPacketSize() throws Exception {
        RowMapping mapping = RowMapping.parse(MAPPING.replace("\"at\": \"/at\"", "\"data\": \"/data\""));
        Path file = Files.writeString(
                directory.resolve("large.csv"), "id,topic,at,data\ndetector/1,large,1," + "y".repeat(600_000));
        try (MqttPublicationSink sink =
                MqttPublicationSink.open(edge(stack.mqttPort()), Mqtt5Client.builder(), UserPropertyNames.DEFAULT)) {
            ReplayFailedException e = catchThrowableOfType(
                    ReplayFailedException.class,
                    () -> Replay.run(
                            ReplayConfig.of(List.of(file), mapping), sink, PaceClock.SYSTEM, ReplayProgress.SILENT));
            assertThat(e)
                    .hasMessageContainingAll("did not accept a publication about detector/1", "maximum packet size");
        }
    }

    private ReplayReport replay(StringBuilder csv, PublicationSink sink) throws Exception {
        Path file = Files.writeString(directory.resolve("rows.csv"), "id,topic,at\n" + csv);
        return Replay.run(
                ReplayConfig.of(List.of(file), RowMapping.parse(MAPPING)),
                sink,
                PaceClock.SYSTEM,
                ReplayProgress.SILENT);
    }

    private static MqttAddress edge(int port) {
        return MqttAddress.parse("127.0.0.1:" + port);
    }

    /**
     * Returns CSV rows in descending order of time. Row i has time i, and is about detector {@code i % DETECTORS + 1}.
     */
    private static StringBuilder rows(String topic, int count) {
        StringBuilder csv = new StringBuilder();
        for (int i = count - 1; i >= 0; i--) {
            csv.append("detector/")
                    .append(i % DETECTORS + 1)
                    .append(',')
                    .append(topic)
                    .append(',');
            csv.append(i).append('\n');
        }
        return csv;
    }

    private static Map<String, List<String>> expected(int count) {
        Map<String, List<String>> expected = new LinkedHashMap<>();
        IntStream.range(0, count)
                .forEach(i -> expected.computeIfAbsent("detector/" + (i % DETECTORS + 1), e -> new ArrayList<>())
                        .add("{\"id\":\"detector/%d\",\"at\":%d}".formatted(i % DETECTORS + 1, i)));
        return expected;
    }

    /** A sink that cuts the connection just before it sends the publication with a given number. */
    private static final class DisconnectingSink implements PublicationSink {
        private final PublicationSink sink;
        private final FaultProxy proxy;
        private final int before;
        private final boolean restores;
        private int sent;

        DisconnectingSink(PublicationSink sink, FaultProxy proxy, int before, boolean restores) {
            this.sink = sink;
            this.proxy = proxy;
            this.before = before;
            this.restores = restores;
        }

        @Override
        public void send(EntityId entity, Publication publication) throws SinkFailedException, InterruptedException {
            if (++sent == before) {
                proxy.cut();
                if (restores) {
                    proxy.restore();
                }
            }
            sink.send(entity, publication);
        }

        @Override
        public void flush() throws SinkFailedException, InterruptedException {
            sink.flush();
        }

        @Override
        public long acknowledged() {
            return sink.acknowledged();
        }

        @Override
        public void close() {}
    }

    /** Collects the payloads that a subscriber receives. Duplicates are ignored, because QoS 1 allows them. */
    private static final class Received {
        private final List<String> payloads = new CopyOnWriteArrayList<>();

        void add(Mqtt5Publish publish) {
            payloads.add(MqttPackets.payload(publish));
        }

        Map<String, List<String>> byEntity() {
            Map<String, Set<String>> byEntity = new LinkedHashMap<>();
            for (String payload : payloads) {
                byEntity.computeIfAbsent(payload.split("\"", -1)[3], e -> new LinkedHashSet<>())
                        .add(payload);
            }
            Map<String, List<String>> lists = new LinkedHashMap<>();
            byEntity.forEach((entity, set) -> lists.put(entity, List.copyOf(set)));
            return lists;
        }
    }
}
