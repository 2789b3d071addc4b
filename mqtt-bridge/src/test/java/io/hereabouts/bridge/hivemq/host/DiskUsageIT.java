package io.hereabouts.bridge.hivemq.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Disk;
import io.hereabouts.testkit.process.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DiskUsageIT {

    /** Enough to write to each of HiveMQ's databases, which allocate at their first write. */
    private static final List<String> MESSAGES =
            IntStream.range(0, 300).mapToObj(String::valueOf).toList();

    @TempDir
    Path directory;

    private final int port = Ports.free();

    @Test
    void shouldKeepPlainMessagesAcrossARestartInLittleDiskSpace() throws Exception {
        try (EmbeddedBroker broker = start()) {
            assertThat(broker).isNotNull();
            long whenNew = Disk.allocatedMegabytes(directory);
            try (MqttTestClient offline = MqttTestClient.create(port, "offline").startSession(3_600)) {
                offline.subscribe("t/#", MqttQos.AT_LEAST_ONCE);
            }
            try (MqttTestClient publisher = MqttTestClient.connected(port, "publisher")) {
                MESSAGES.forEach(text -> publisher
                        .blocking()
                        .publish(MqttPackets.message("t/" + text, MqttQos.AT_LEAST_ONCE, text)
                                .extend()
                                .retain(true)
                                .build()));
            }
            assertThat(List.of(whenNew, Disk.allocatedMegabytes(directory)))
                    .as("megabytes when new and after traffic")
                    .allMatch(megabytes -> megabytes < 50);
        }
        try (EmbeddedBroker broker = start();
                MqttTestClient offline = MqttTestClient.create(port, "offline");
                MqttTestClient late = MqttTestClient.connected(port, "late")) {
            assertThat(broker).isNotNull();
            assertThat(offline.resumeSession(0)).isTrue();
            late.subscribe("t/#", MqttQos.AT_LEAST_ONCE);
            await().untilAsserted(() -> {
                assertThat(offline.payloads()).containsExactlyElementsOf(MESSAGES);
                assertThat(late.payloads()).containsExactlyInAnyOrderElementsOf(MESSAGES);
            });
        }
    }

    private EmbeddedBroker start() throws InterruptedException {
        return EmbeddedBroker.start(
                new EmbeddedBroker.Settings(directory, false, Listeners.tcp("localhost", port), 1 << 20, 1_000, false),
                Optional.empty());
    }
}
