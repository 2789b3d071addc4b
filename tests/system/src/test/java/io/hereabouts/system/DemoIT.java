package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.demo.Demo;
import io.hereabouts.cli.demo.FieldDemo;
import io.hereabouts.cli.demo.town.Town;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DemoIT {

    @TempDir
    Path directory;

    @Test
    void shouldAccountForEveryDeliveryOfItsOwnSubscribers() throws Exception {
        StackSettings settings = Settings.load(
                Optional.empty(), Map.of("data", directory.toString(), "kafka.port", "0", "mqtt.port", "0"), Map.of());
        MeterRegistry metrics = new SimpleMeterRegistry();
        Town town = Town.generate(Town.DEFAULT_SEED);
        List<String> lines = new CopyOnWriteArrayList<>();
        try (EmbeddedStack stack = EmbeddedStack.launchWithTracker(
                        settings, metrics, town.entities(), EmbeddedStack.health(), line -> {});
                MqttTestClient events = MqttTestClient.connected(stack.mqttPort(), "events");
                MqttTestClient visitor = MqttTestClient.builder(stack.mqttPort(), "visitor")
                        .manualAcknowledgement()
                        .build()) {
            stack.wiring().applyRules(Demo.rules());
            stack.awaitTracker();
            events.subscribe("$hereabouts/events/#", MqttQos.AT_LEAST_ONCE);
            visitor.connect().subscribe("traffic/#", MqttQos.AT_LEAST_ONCE);
            CompletableFuture<Void> leaving = CompletableFuture.runAsync(() -> {
                await().until(() -> !visitor.received().isEmpty());
                visitor.disconnect();
            });
            Demo demo = new Demo(town, "127.0.0.1", stack.mqttPort(), 100, lines::add);

            Demo.Report report = demo.run(Duration.ofSeconds(12), new CountDownLatch(1));

            leaving.join();
            assertThat(metrics.find("hereabouts.edge.dropped").tag("qos", "1").counters())
                    .as("the messages that the visitor has left unread")
                    .anyMatch(counter -> counter.count() > 0);
            assertThat(report.isExact()).as("%s", report.table()).isTrue();
            assertThat(lines).anyMatch(line -> line.contains("in two-stage"));
            assertThat(lines)
                    .map(line -> line.replaceAll(" +", " "))
                    .containsSubsequence("depot bus/1 enter depot", "depot bus/1 exit depot");
            assertThat(lines).anyMatch(line -> line.matches("bus/1 +roadworks/1 +is near"));
            await().untilAsserted(() -> assertThat(events.payloads())
                    .anyMatch(event -> event.contains("Bus Depot"))
                    .anyMatch(event -> event.contains("stop/"))
                    .anyMatch(event -> event.contains("jam") && event.contains("road/"))
                    .anyMatch(event -> event.contains("roadworks") && event.contains("bus/1"))
                    .noneMatch(event -> event.contains("detector/")));
        }
    }

    @Test
    void shouldShowAFieldEdgeThatCatchesUp() throws Exception {
        List<String> lines = new CopyOnWriteArrayList<>();
        try (TwoEdges stack = new TwoEdges(directory)) {
            assertThat(new FieldDemo(directory, stack.east.port(), 20, lines::add)
                            .run(Duration.ofSeconds(3), new CountDownLatch(1)))
                    .isTrue();
        }
        assertThat(lines).anyMatch(line -> line.matches(".*; [1-9]\\d* publications wait.*"));
    }
}
