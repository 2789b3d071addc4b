package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.system.SmallDisk.LimitedFiles;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a Kafka broker that halts because it cannot write although it reports free space, and is restarted. */
@Tag("chaos")
class FullDiskIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final int QUOTA_EXCEEDED = 0x97;
    private static final int LARGE = 200_000;
    private static final int AT_A_TIME = 8;

    /** The maximum number of publications to send, which is about ten times as many as fit on the disk. */
    private static final int MAX_PUBLICATIONS = 2_000;

    @TempDir
    Path directory;

    private final Started started = new Started();
    private final ProcessHealth health = EmbeddedStack.health();

    @AfterEach
    void stop() {
        started.close();
    }

    @Test
    void shouldLoseNothingThatWasAcknowledgedWhenTheDiskIsFull() throws Exception {
        SmallDisk disk = started.add(new LimitedFiles(directory.resolve("kafka")));
        RestartableKafka kafka = started.add(new RestartableKafka(disk.directory(), 0, disk::wrapper));
        Cluster cluster =
                started.add(new Cluster(directory, kafka.bootstrapServers(), TopicCatalogue.withPartitions(2)));
        StackSettings settings = cluster.settings("edge.publish-timeout=3s");
        EmbeddedStack stack = started.add(
                EmbeddedStack.launch(settings, new SimpleMeterRegistry(), CITY.entities(), health, line -> {}));
        int port = stack.mqttPort();
        VerifyingSubscriber subscriber = started.add(new VerifyingSubscriber(port, CITY));
        MqttTestClient exact =
                started.add(MqttTestClient.builder(port, "exact").reconnecting().build());
        exact.resumeSession(600);
        MqttTestClient next = started.add(MqttTestClient.connected(port, "next"));

        List<Ack> failed = fill(subscriber, started.add(MqttTestClient.connected(port, "filler")));

        assertThat(kafka.process().awaitExit(SOON)).as("the broker has halted").isEqualTo(1);
        assertThat(subscriber.acknowledged()).as("acknowledged before").isGreaterThan(AT_A_TIME);
        assertThat(failed).allSatisfy(ack -> {
            assertThat(ack.code()).isEqualTo(QUOTA_EXCEEDED);
            assertThat(ack.reason()).contains("Kafka");
        });
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(NotReady.reasons(health))
                        .anyMatch(reason -> reason.startsWith("edge: Kafka does not answer")));
        CompletableFuture<Ack> once = subscriber.publish(exact, "exact", 2, 100);
        assertThat(subscriber.publish(next, "next").join().code()).isEqualTo(QUOTA_EXCEEDED);
        assertThat(next.isConnected()).as("refused by a PUBACK").isTrue();
        assertThat(once).as("no PUBREC").isNotDone();

        disk.enlarge();
        kafka.restart();

        await().atMost(SOON).until(() -> NotReady.reasons(health).isEmpty());
        assertThat(subscriber.publish(next, "next").join()).isEqualTo(Ack.SUCCESS);
        assertThat(once.join()).isEqualTo(Ack.SUCCESS);
        subscriber.verify();
        System.out.printf(
                "full disk, %s: %d acknowledged, %d not%n",
                disk.getClass().getSimpleName(), subscriber.acknowledged(), failed.size());
    }

    /** Publishes until a publication fails, and returns the answers to the failed publications. */
    private static List<Ack> fill(VerifyingSubscriber subscriber, MqttTestClient filler) {
        List<Ack> failed = new ArrayList<>();
        for (int i = 0; i < MAX_PUBLICATIONS && failed.isEmpty(); i += AT_A_TIME) {
            List<CompletableFuture<Ack>> acks = new ArrayList<>();
            for (int n = 0; n < AT_A_TIME; n++) {
                acks.add(subscriber.publish(filler, "filler", 1, LARGE));
            }
            acks.stream()
                    .map(CompletableFuture::join)
                    .filter(ack -> ack.code() != 0)
                    .forEach(failed::add);
        }
        assertThat(failed).as("the disk is full").isNotEmpty();
        return failed;
    }
}
