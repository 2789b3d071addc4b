package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static com.hivemq.client.mqtt.datatypes.MqttQos.EXACTLY_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.WallClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Steps the wall clock of {@code hereabouts up}, and so also that of its Kafka broker. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "libfaketime is loaded with LD_PRELOAD")
class ClockStepIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @Test
    void shouldExitWhenTheClockIsSetBackAndWorkAfterARestart(@TempDir Path directory) throws Exception {
        WallClock clock = new WallClock(directory);
        Jvm up = up(directory, clock);

        try (ChildProcess before = up.start()) {
            assertEventAndState(before, 20, "raised");

            clock.step(Duration.ofHours(-1));

            assertThat(before.awaitExit(Duration.ofMinutes(1))).isOne();
            assertThat(before.output()).contains("the system clock was set back");
        }
        try (ChildProcess after = up.start()) {
            assertEventAndState(after, 4, "cleared");
        }
    }

    @Test
    @Tag("chaos")
    void shouldLoseNeitherMessagesNorEventsWhenTheClockStepsAhead(@TempDir Path directory) throws Exception {
        WallClock clock = new WallClock(directory);
        try (ChildProcess up = up(directory, clock).start();
                MqttTestClient van = MqttTestClient.connected(up.port("mqtt"), "van");
                MqttTestClient office = MqttTestClient.connected(up.port("mqtt"), "office")) {
            van.subscribe("cargo", EXACTLY_ONCE);
            office.subscribe("$hereabouts/events/hot/raised", AT_LEAST_ONCE);
            List<String> sent = new ArrayList<>();

            for (int number = 1; number <= 3_000; number++) {
                String payload = "{\"celsius\":" + (8 + number) + "}";
                van.publish("cargo", EXACTLY_ONCE, payload, "entity", "van" + number);
                sent.add(payload);
                if (number % 300 == 0) {
                    clock.step(Duration.ofMinutes(10));
                }
            }

            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(van.payloads()).containsExactlyElementsOf(sent);
                assertThat(List.copyOf(office.received()).stream()
                                .map(event -> MqttPackets.propertyValue(event, "entity"))
                                .distinct()
                                .count())
                        .isEqualTo(sent.size());
            });
        }
    }

    private static Jvm up(Path directory, WallClock clock) throws IOException {
        Path rules = Files.writeString(
                directory.resolve("rules.yaml"), "alarms: {hot: {topic: cargo, raise: 'payload.celsius > 8'}}");
        return Launcher.up(directory.resolve("data"))
                .environment(clock.environment())
                .settings(Map.of("topics.partitions", 1, "rules.file", rules));
    }

    private static void assertEventAndState(ChildProcess up, int celsius, String event) throws InterruptedException {
        Http console = new Http(up.port("console"));
        Http operations = new Http(up.port("http"));
        try (MqttTestClient van = MqttTestClient.connected(up.port("mqtt"), "van")) {
            van.subscribe("$hereabouts/events/hot/" + event, AT_LEAST_ONCE);
            van.publish("cargo", AT_LEAST_ONCE, "{\"celsius\":" + celsius + "}", "entity", "van7");

            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(van.payloads()).hasSize(1);
                assertThat(console.get("/api/state/van7").body()).contains("\"celsius\":" + celsius);
                assertThat(operations.status("/health/ready")).isEqualTo(200);
            });
        }
    }
}
