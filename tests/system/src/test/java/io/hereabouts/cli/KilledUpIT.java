package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.Launcher;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills {@code up} at random moments: alternately while it serves clients, and while it starts. */
@Tag("chaos")
class KilledUpIT {

    private static final int KILLS = Integer.getInteger("hereabouts.up.kills", 2);
    private static final int BUSY_THREADS = Integer.getInteger("hereabouts.up.busy-threads", 0);
    private static final long SEED = Long.getLong("hereabouts.up.seed", System.nanoTime());
    private static final String RULES = """
            publish: [{topic: 'gps/{id}/#', entity: 'van/{id}'}]
            history: {vans: {topic: 'gps/#'}}
            alarms: {speeding: {topic: 'gps/#', raise: payload.speed > 50}}
            """;

    private final Random random = new Random(SEED);
    private final ExecutorService busy = Executors.newCachedThreadPool();
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final Set<String> delivered = ConcurrentHashMap.newKeySet();
    private int published;

    @AfterEach
    void stop() {
        busy.shutdownNow();
    }

    @Test
    @Timeout(value = 3, unit = TimeUnit.HOURS)
    void shouldStartAfterEachKillWithAllThatItHasAcknowledged(@TempDir Path directory) throws Exception {
        System.out.println("-Dhereabouts.up.seed=" + SEED);
        for (int i = 0; i < BUSY_THREADS; i++) {
            busy.execute(KilledUpIT::keepACoreBusy);
        }
        Path rules = Files.writeString(directory.resolve("rules.yaml"), RULES);
        Jvm up = Launcher.up(directory.resolve("data")).settings(Map.of("rules.file", rules));
        for (int kills = 0; kills < KILLS; kills += 2) {
            long begin = System.nanoTime();
            long startMillis;
            try (ChildProcess serving = up.start().awaitReady()) {
                startMillis = Duration.ofNanos(System.nanoTime() - begin).toMillis();
                publishUntilKilled(serving, kills == 0);
            }
            try (ChildProcess starting = up.start()) {
                await().during(Duration.ofMillis(random.nextLong(startMillis)))
                        .atMost(Duration.ofMinutes(3))
                        .failFast(() -> assertThat(starting.isAlive())
                                .as(starting.output())
                                .isTrue())
                        .until(starting::isAlive);
            }
        }

        try (ChildProcess last = up.start();
                MqttTestClient office = office(last);
                MqttTestClient newcomer = MqttTestClient.connected(last.port("mqtt"), "newcomer")) {
            assertThat(office.resumeSession(86_400)).isTrue();
            newcomer.subscribe("gps/#", AT_LEAST_ONCE);
            Http console = new Http(last.port("console"));
            await().atMost(Duration.ofMinutes(2)).untilAsserted(() -> {
                assertThat(missingIn(delivered)).as("queued messages").isEmpty();
                assertThat(missingIn(Set.copyOf(newcomer.payloads())))
                        .as("retained messages")
                        .isEmpty();
                assertThat(recorded(console)).as("history").isBetween(acknowledged.size(), published);
            });
        }
    }

    private void publishUntilKilled(ChildProcess up, boolean isFirstStart) throws InterruptedException {
        try (MqttTestClient office = office(up);
                MqttTestClient van = MqttTestClient.connected(up.port("mqtt"), "van")) {
            assertThat(office.resumeSession(86_400)).isEqualTo(!isFirstStart);
            if (isFirstStart) {
                office.subscribe("gps/#", AT_LEAST_ONCE);
            }
            // Up to ten messages are in flight when the kill comes. Every other message raises or clears an alarm.
            for (int left = 20 + random.nextInt(300); left > 0; left--) {
                CompletableFuture<Ack> ack = publish(van, published++);
                if (left % 10 == 0) {
                    assertThat(ack.join()).isEqualTo(Ack.SUCCESS);
                }
            }
            up.kill();
        }
    }

    private CompletableFuture<Ack> publish(MqttTestClient van, int number) {
        String payload = "{\"n\":" + number + ",\"speed\":" + (number % 2 * 100) + "}";
        return van.publishAsync(MqttPackets.message("gps/" + number % 7 + "/" + number, AT_LEAST_ONCE, payload)
                        .extend()
                        .retain(true)
                        .build())
                .whenComplete((ack, e) -> {
                    if (Ack.SUCCESS.equals(ack)) {
                        acknowledged.add(payload);
                    }
                });
    }

    private MqttTestClient office(ChildProcess up) throws InterruptedException {
        return MqttTestClient.builder(up.port("mqtt"), "office")
                .listener(message -> delivered.add(MqttPackets.payload(message)))
                .build();
    }

    private Object[] missingIn(Set<String> found) {
        return acknowledged.stream().filter(payload -> !found.contains(payload)).toArray();
    }

    private static int recorded(Http console) throws Exception {
        int count = 0;
        for (int van = 0; van < 7; van++) {
            String series = console.get("/api/history/series?field=n&step=86400&entity=van/" + van)
                    .body();
            count += Pattern.compile("\"count\": ?(\\d+)")
                    .matcher(series)
                    .results()
                    .mapToInt(step -> Integer.parseInt(step.group(1)))
                    .sum();
        }
        return count;
    }

    private static void keepACoreBusy() {
        while (!Thread.currentThread().isInterrupted()) {
            Thread.onSpinWait();
        }
    }
}
