package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@code up} with default settings refuses state before its heap is full, and starts with that state. */
class FullHeapIT {

    private static final int QUOTA_EXCEEDED = 0x97;
    private static final int AT_ONCE = 200;

    private final int mqtt = Ports.free();
    private final int http = Ports.free();

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void shouldStartWithAllThatItHasAcceptedAndLetAnOperatorDeleteSessions(@TempDir Path data) throws Exception {
        Jvm up = Launcher.up(data).heap(192).settings(Map.of("mqtt.port", mqtt, "http.port", http));
        int sessions = 0;
        try (ChildProcess first = up.start()) {
            first.awaitReady();
            for (int added = AT_ONCE; added == AT_ONCE; sessions += added) {
                added = leaveSessions(sessions);
            }
            assertThat(sessions).isGreaterThan(1_000);
            fillSubscriptions();
            fillRetainedMessages();
            try (MqttTestClient publisher = MqttTestClient.connected(mqtt, "publisher")) {
                publisher.publish("cmd/7", MqttQos.AT_LEAST_ONCE, "queued");
            }
        }

        try (ChildProcess second = up.start();
                MqttTestClient device = MqttTestClient.create(mqtt, "lamp-7")) {
            second.awaitReady();
            assertThat(device.resumeSession(3_600)).isTrue();
            await().atMost(Duration.ofMinutes(2)).until(() -> device.payloads().contains("queued"));
            assertThat(leaveSessions(sessions + AT_ONCE)).isZero();

            assertThat(prune().code()).as("without a condition").isEqualTo(2);
            assertThat(prune("--offline-for", "1h").out()).contains("deleted 0 sessions");
            assertThat(prune("--of-user", "nobody").out()).contains("deleted 0 sessions");
            assertThat(prune("--prefix", "lamp-0").out()).contains("deleted 1 session");
            // The session of the connected device is never selected.
            assertThat(prune("--of-user", "", "--dry-run", "--json").out()).contains(String.valueOf(sessions - 2));
            assertThat(prune("--offline-for", "0s", "--json").out()).contains(String.valueOf(sessions - 2));
            assertThat(leaveSessions(sessions + AT_ONCE)).isEqualTo(AT_ONCE);
        }
    }

    /** Connects devices that each leave a session with a subscription and a delayed will. Returns how many fit. */
    private int leaveSessions(int first) throws IOException {
        List<RawMqtt> devices = new ArrayList<>();
        for (int i = first; i < first + AT_ONCE; i++) {
            RawMqtt device = new RawMqtt(mqtt);
            devices.add(device);
            device.send(("CONNECT { 'MQTT' 05 04 0000 { session-expiry 00000E10 } 'lamp-%d'"
                            + " { will-delay 00000E10 } 'gone' '' } SUBSCRIBE { 0001 {} 'cmd/%d' 01 }")
                    .formatted(i, i));
        }
        int accepted = 0;
        for (RawMqtt device : devices) {
            try (device) {
                int code = device.reason();
                assertThat(code).isIn(0, QUOTA_EXCEEDED);
                if (code == 0) {
                    assertThat(device.granted(1)).containsExactly(1);
                    accepted++;
                }
            }
        }
        return accepted;
    }

    private void fillSubscriptions() throws IOException {
        try (RawMqtt device = RawMqtt.withSession(mqtt, "lamp-0")) {
            device.subscribe(
                    IntStream.range(0, 200).mapToObj(i -> i + "/a".repeat(100)).toArray(String[]::new));
            assertThat(device.granted(200)).startsWith(0).endsWith(QUOTA_EXCEEDED);
        }
    }

    private void fillRetainedMessages() {
        try (MqttTestClient publisher = MqttTestClient.connected(mqtt, "publisher")) {
            int code = 0;
            for (int i = 0; code == 0; i++) {
                var message = MqttPackets.message("retained/" + i, MqttQos.AT_LEAST_ONCE, "x".repeat(200_000));
                code = publisher
                        .publishAsync(message.extend().retain(true).build())
                        .join()
                        .code();
            }
            assertThat(code).isEqualTo(QUOTA_EXCEEDED);
        }
    }

    private CommandResult prune(String... options) {
        return CommandResult.of(new String[] {"clients", "prune", "--edge-http", "127.0.0.1:" + http}, options);
    }
}
