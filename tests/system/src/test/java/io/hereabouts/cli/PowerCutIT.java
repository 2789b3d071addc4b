package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.process.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Cuts the power of a process at random moments, so that its files lose what it has not synced. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "SimulatedDisk needs Linux")
class PowerCutIT {

    private static final int CUTS = Integer.getInteger("hereabouts.power.cuts", 2);
    private static final long SEED = Long.getLong("hereabouts.power.seed", System.nanoTime());

    /** A slow sync widens the time in which a record is written, but not yet on disk. */
    private static final Duration SYNC_TIME = Duration.ofMillis(1);

    private final Random random = new Random(SEED);
    private SimulatedDisk disk;
    private Path data;

    @BeforeEach
    void createDisk(@TempDir Path directory) throws IOException {
        System.out.println("-Dhereabouts.power.seed=" + SEED);
        disk = new SimulatedDisk(directory, SYNC_TIME);
        data = directory.resolve("data");
    }

    /** The cuts hit {@code up} alternately while it starts, and while it serves clients. */
    @Test
    @Timeout(value = 3, unit = TimeUnit.HOURS)
    void shouldStartAfterEachPowerCutWithAllThatItHasAcknowledged() throws Exception {
        Jvm up = Launcher.up(data).environment(disk.environment());
        PowerCutLoad load = new PowerCutLoad();
        long startMillis = 8_000;
        for (int cuts = 0; cuts < CUTS; cuts += 2) {
            try (ChildProcess starting = up.start()) {
                long cutAt = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(random.nextLong(startMillis));
                await().forever().until(() -> System.nanoTime() - cutAt > 0);
                assertThat(starting.isAlive()).as(starting.output()).isTrue();
                disk.cutPower(starting, data, random);
            }
            long begin = System.nanoTime();
            try (ChildProcess serving = up.start().awaitReady()) {
                startMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
                load.runUntilCut(serving, random, () -> disk.cutPower(serving, data, random));
            }
        }
        try (ChildProcess last = up.start().awaitReady()) {
            load.assertNothingIsLost(last);
        }
    }

    /** This proves that the simulated disk loses data, and that the setting changes the existing Kafka topics. */
    @Test
    @Tag("chaos")
    void shouldLoseAcknowledgedMessagesOnceSyncIsTurnedOff() throws Exception {
        Jvm up = Launcher.up(data).environment(disk.environment());
        try (ChildProcess syncing = up.start().awaitReady()) {
            queueMessagesUntilCut(syncing);
        }
        Set<String> acknowledged;
        try (ChildProcess fast =
                up.settings(Map.of("topics.sync", false)).start().awaitReady()) {
            acknowledged = queueMessagesUntilCut(fast);
        }
        try (ChildProcess last = up.start().awaitReady()) {
            assertThat(acknowledged)
                    .as("acknowledged messages")
                    .anyMatch(Predicate.not(queuedMessages(last)::contains));
        }
    }

    @Test
    void shouldKeepAllThatAFieldEdgeHasAcknowledged() throws Exception {
        Jvm edge = Launcher.command("edge")
                .environment(disk.environment())
                .settings(Map.of("edge.mode", "field", "data", data, "mqtt.port", 0, "http.port", 0))
                .settings(Map.of("field.uplink", "mqtt://127.0.0.1:" + Ports.free()));
        Set<String> acknowledged = ConcurrentHashMap.newKeySet();
        for (int cuts = 0; cuts < CUTS; cuts += 2) {
            try (ChildProcess serving = edge.start().awaitReady()) {
                acknowledged.addAll(queueMessagesUntilCut(serving));
            }
        }
        try (ChildProcess last = edge.start().awaitReady()) {
            assertThat(queuedMessages(last)).containsAll(acknowledged);
            assertThat(last.output()).doesNotContain("damaged");
        }
    }

    /** Publishes to an offline session, cuts the power while messages are in flight, and returns those with PUBACK. */
    private Set<String> queueMessagesUntilCut(ChildProcess process) throws Exception {
        Set<String> acknowledged = ConcurrentHashMap.newKeySet();
        int port = process.port("mqtt");
        try (MqttTestClient display =
                MqttTestClient.builder(port, "display").manualAcknowledgement().build()) {
            if (!display.resumeSession(86_400)) {
                display.subscribe("stops", AT_LEAST_ONCE);
            }
        }
        try (MqttTestClient bus = MqttTestClient.connected(port, "bus")) {
            for (int left = 100 + random.nextInt(200); left > 0; left--) {
                String payload = process.pid() + "/" + left;
                var answered = bus.publishAsync("stops", 1, payload)
                        .thenApply(ack -> Ack.SUCCESS.equals(ack) && acknowledged.add(payload));
                if (left % 10 == 0) {
                    assertThat(answered.join()).isTrue();
                }
            }
            disk.cutPower(process, data, random);
        }
        return acknowledged;
    }

    /** Returns the whole queue of the offline session, whose end is marked by a new message. */
    private static Set<String> queuedMessages(ChildProcess process) throws InterruptedException {
        try (MqttTestClient display = MqttTestClient.create(process.port("mqtt"), "display");
                MqttTestClient bus = MqttTestClient.connected(process.port("mqtt"), "bus")) {
            assertThat(display.resumeSession(86_400)).isTrue();
            bus.publish("stops", AT_LEAST_ONCE, "end");
            await().atMost(Duration.ofMinutes(1)).until(() -> display.payloads().contains("end"));
            return Set.copyOf(display.payloads());
        }
    }
}
