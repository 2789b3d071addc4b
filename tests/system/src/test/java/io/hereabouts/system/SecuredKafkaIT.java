package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.kafka.KafkaSecurity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests that every Kafka client of router, resolver, tracker and edge uses the settings that a secured Kafka requires.
 */
@Tag("slow")
class SecuredKafkaIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);

    @TempDir
    Path directory;

    private final List<String> logged = new CopyOnWriteArrayList<>();
    private final List<Runnable> undo = new ArrayList<>();

    /** Captures the log. Kafka's loggers are set to INFO, because its clients log their settings at that level. */
    @BeforeEach
    void listenToTheLog() {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                logged.add(event.getFormattedMessage());
            }
        };
        appender.start();
        Map.of("io.hereabouts", Level.DEBUG, "org.apache.kafka", Level.INFO).forEach((name, level) -> {
            Logger logger = (Logger) LoggerFactory.getLogger(name);
            Level before = logger.getLevel();
            logger.setLevel(level);
            logger.setAdditive(false);
            logger.addAppender(appender);
            undo.add(() -> {
                logger.setLevel(before);
                logger.setAdditive(true);
                logger.detachAppender(appender);
            });
        });
    }

    @AfterEach
    void restoreTheLog() {
        undo.forEach(Runnable::run);
    }

    @Test
    void shouldDeliverThroughAKafkaThatAsksForAPasswordAndNeverLogIt() throws Exception {
        KafkaSecurity security = KafkaSecurity.make(directory);
        Path rules = Files.writeString(
                directory.resolve("rules.yaml"),
                "collections: {zones: {geofences: {stages: [{categories: [zone]}]}, topic: t, detect: enter}}");
        try (EmbeddedKafka kafka = EmbeddedKafka.launch(
                directory.resolve("kafka"), 0, broker -> broker.putAll(security.brokerSettings()))) {
            StackSettings settings = Settings.load(
                    Optional.empty(),
                    Map.of(
                            "data", directory.toString(),
                            "mqtt.port", "0",
                            "rules.file", rules.toString(),
                            "kafka.bootstrap-servers", kafka.bootstrapServers(),
                            "kafka.settings-file", security.clientFile().toString()),
                    Map.of());
            List<String> received = new CopyOnWriteArrayList<>();
            try (EmbeddedStack stack = EmbeddedStack.launch(settings, new SimpleMeterRegistry(), CITY.entities());
                    MqttTestClient client = MqttTestClient.connected(
                            stack.mqttPort(), "client", p -> received.add(MqttPackets.payload(p)))) {
                stack.startTracker(new SimpleMeterRegistry());
                client.subscribe(TrackerTopics.EVENTS + "#", MqttQos.AT_LEAST_ONCE);
                String zone = CITY.centralZone();
                String descriptor = "{\"stages\":[{\"references\":[\"" + zone
                        + "\"],\"categories\":[\"zone\"],\"where\":{\"relation\":\"touches\"}}]}";
                String neighbor = "zone/" + (Integer.parseInt(zone.substring("zone/".length())) + 1);

                assertThat(client.subscribeAsync("t", 1, descriptor, "n").join())
                        .isEqualTo(Ack.granted(1));
                assertThat(client.publishAsync("t", 1, "through", neighbor)
                                .join()
                                .code())
                        .isZero();

                await().until(() -> received.contains("through"));
                String inZone = CITY.entities().stream()
                        .filter(entity -> entity.id().value().equals(zone))
                        .map(entity -> entity.geometry().getInteriorPoint().toText())
                        .findFirst()
                        .orElseThrow();
                client.publish("t", MqttQos.AT_LEAST_ONCE, "fix", "entity", "van/7", "location", inZone);
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> received.stream().anyMatch(payload -> payload.contains("\"enter\"")));
            }
        }
        assertThat(logged).anyMatch(line -> line.contains("SASL_SSL"));
        assertThat(logged)
                .filteredOn(line -> line.contains(KafkaSecurity.PASSWORD))
                .isEmpty();
    }
}
