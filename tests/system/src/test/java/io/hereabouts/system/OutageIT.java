package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.MqttClientState;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.FaultProxy;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the reason codes that clients get while PostGIS or Kafka is down, and the automatic recovery afterwards. */
@Tag("chaos")
class OutageIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);

    private static final String BESIDE = "{\"stages\":[{\"references\":[\"" + CITY.centralZone()
            + "\"],\"categories\":[\"zone\"],\"where\":{\"relation\":\"touches\"}}]}";
    private static final String NEIGHBOR =
            "zone/" + (Integer.parseInt(CITY.centralZone().substring("zone/".length())) + 1);

    @TempDir
    Path directory;

    private final List<String> received = new CopyOnWriteArrayList<>();

    @Test
    void shouldRefuseNewNeighborhoodsWhilePostgisIsDown() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (FaultProxy proxy = FaultProxy.to(database.host(), database.port())) {
            StackSettings settings = settings(Map.of(
                    "kafka.port",
                    "0",
                    "world.kind",
                    "postgis",
                    "world.postgis.url",
                    "jdbc:postgresql://127.0.0.1:" + proxy.port() + "/" + database.name(),
                    "world.postgis.user",
                    database.user(),
                    "world.postgis.password",
                    database.password()));
            try (EmbeddedStack stack = EmbeddedStack.launch(settings, new SimpleMeterRegistry(), CITY.entities());
                    MqttTestClient client = connect(stack, "client");
                    Warnings warnings = new Warnings()) {
                assertThat(client.subscribeAsync("t/#", 1, BESIDE, "one").join())
                        .isEqualTo(Ack.granted(1));
                Map<String, Integer> before = CompactedView.of(
                        stack.wiring().kafka(), stack.wiring().topics().filters());

                proxy.cut();
                Ack ack = client.subscribeAsync("t/#", 1, CITY.twoStageDescriptor(), "two")
                        .join();

                assertThat(ack.code()).isEqualTo(0x97);
                assertThat(ack.reason()).isNotBlank();
                assertThat(client.isConnected()).isTrue();
                assertThat(client.publishAsync("t/1", 1, "meanwhile", NEIGHBOR)
                                .join()
                                .code())
                        .isZero();
                await().until(() -> received.contains("meanwhile"));
                await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> assertThat(CompactedView.of(
                                stack.wiring().kafka(), stack.wiring().topics().filters()))
                        .isEqualTo(before));

                await().atMost(Duration.ofMinutes(1))
                        .until(() -> !warnings.lines().isEmpty());
                proxy.restore();
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> client.subscribeAsync("t/#", 1, CITY.twoStageDescriptor(), "two")
                                        .join()
                                        .code()
                                == 1);
                warnings.awaitOneOutageOf("PostGIS at " + stack.wiring().postgis());
            }
        }
    }

    @Test
    void shouldNeverAcknowledgeWhatKafkaDoesNotHaveAndRecover() throws Exception {
        EmbeddedKafka kafka = EmbeddedKafka.launch(directory.resolve("kafka"), 0);
        StackSettings settings =
                settings(Map.of("kafka.bootstrap-servers", kafka.bootstrapServers(), "edge.publish-timeout", "3s"));
        try (EmbeddedStack stack = EmbeddedStack.launch(settings, new SimpleMeterRegistry(), CITY.entities());
                MqttTestClient subscriber = connect(stack, "subscriber")) {
            assertThat(subscriber.subscribeAsync("t", 2, BESIDE, "n").join()).isEqualTo(Ack.granted(2));

            MqttTestClient exact = MqttTestClient.create(stack.mqttPort(), "exact");
            exact.resumeSession(600);
            MqttTestClient late = MqttTestClient.create(stack.mqttPort(), "late");
            late.resumeSession(600);
            List<MqttTestClient> publishers = IntStream.range(0, 5)
                    .mapToObj(i -> MqttTestClient.connected(stack.mqttPort(), "publisher-" + i))
                    .toList();

            kafka.close();
            CompletableFuture<Ack> once = exact.publishAsync("t", 2, "once", NEIGHBOR);
            await().atMost(Duration.ofSeconds(20))
                    .until(() -> exact.async().getState() == MqttClientState.DISCONNECTED);
            assertThat(once).as("no PUBREC").isNotDone();
            for (MqttTestClient publisher : publishers) {
                try (publisher) {
                    Ack ack = publisher.publishAsync("t", 1, "away", NEIGHBOR).join();
                    assertThat(ack.refused()).as("%s", ack).isTrue();
                    assertThat(ack.code()).isEqualTo(0x97);
                    assertThat(ack.reason()).isNotBlank();
                }
            }

            assertThat(MqttTestClient.create(stack.mqttPort(), "new").tryConnect())
                    .isEqualTo(0x88);

            CompletableFuture<Ack> onceLate = late.publishAsync("t", 2, "once, late", NEIGHBOR);
            await().atMost(Duration.ofSeconds(20)).until(() -> late.async().getState() == MqttClientState.DISCONNECTED);

            kafka = EmbeddedKafka.launch(directory.resolve("kafka"), kafka.port());
            await().atMost(Duration.ofMinutes(2)).ignoreExceptions().until(() -> {
                try (MqttTestClient publisher = MqttTestClient.connected(stack.mqttPort(), "publisher")) {
                    return publisher
                                    .publishAsync("t", 1, "back", NEIGHBOR)
                                    .join()
                                    .code()
                            == 0;
                }
            });
            await().atMost(Duration.ofMinutes(1)).until(() -> received.contains("back"));
            await().atMost(Duration.ofMinutes(1)).until(() -> {
                if (exact.async().getState() == MqttClientState.DISCONNECTED) {
                    exact.resumeSession(600);
                }
                return once.isDone();
            });
            assertThat(once.join()).isEqualTo(Ack.SUCCESS);
            await().atMost(Duration.ofMinutes(1)).until(() -> {
                if (late.async().getState() == MqttClientState.DISCONNECTED) {
                    late.resumeSession(600);
                }
                return onceLate.isDone();
            });
            assertThat(onceLate.join()).isEqualTo(Ack.SUCCESS);
            MqttTestClient last = MqttTestClient.connected(stack.mqttPort(), "last");
            assertThat(last.publishAsync("t", 2, "last", NEIGHBOR).join().code())
                    .isZero();
            await().until(() -> received.contains("last"));
            assertThat(received).as("exactly once").containsOnlyOnce("once", "once, late");
            late.endSession();
            last.close();
            exact.endSession();
        } finally {
            kafka.close();
        }
    }

    private MqttTestClient connect(EmbeddedStack stack, String id) {
        return MqttTestClient.connected(stack.mqttPort(), id, p -> received.add(MqttPackets.payload(p)));
    }

    private StackSettings settings(Map<String, String> more) throws Exception {
        Map<String, String> all = new HashMap<>(more);
        all.put("data", directory.toString());
        all.put("mqtt.port", "0");
        return Settings.load(Optional.empty(), all, Map.of());
    }
}
