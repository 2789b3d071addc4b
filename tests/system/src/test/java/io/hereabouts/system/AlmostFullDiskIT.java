package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.CommandResult;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Command;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that publishers are refused while Kafka still has disk space, and are accepted again later. */
class AlmostFullDiskIT {
    @TempDir
    Path directory;

    private final Started started = new Started();
    private SmallDisk disk;
    private Path otherFile;

    /** Leaves 160 MiB free on a disk of 512 MiB, of which 128 MiB are the reserve. */
    @BeforeEach
    void mount() {
        disk = started.add(SmallDisk.mountOrSkip(directory.resolve("disk")));
        disk.enlarge();
        otherFile = directory.resolve("disk/other");
        Command.run(List.of("fallocate", "-l", "352M", otherFile.toString())).requireSuccess();
    }

    @AfterEach
    void stop() {
        started.close();
    }

    @Test
    void shouldRefusePublishersButServeSubscribersUntilAnExternalKafkaHasSpace() throws Exception {
        String servers = started.add(EmbeddedKafka.launch(disk.directory(), 0)).bootstrapServers();
        Cluster cluster = started.add(new Cluster(directory, servers, TopicCatalogue.withPartitions(1)));
        ProcessHealth health = EmbeddedStack.health();
        int port = started.add(EmbeddedStack.launch(
                        cluster.settings(), cluster.meters, Cluster.CITY.entities(), health, line -> {}))
                .mqttPort();
        VerifyingSubscriber subscriber = started.add(new VerifyingSubscriber(port, Cluster.CITY));
        MqttTestClient publisher = started.add(MqttTestClient.connected(port, "publisher"));

        fill(subscriber, publisher);

        assertThat(subscriber.publish(publisher, "publisher", 2, 100).join().code())
                .isEqualTo(0x97);
        assertThat(started.add(MqttTestClient.connected(port, "late"))
                        .subscribeAsync("new/#", 1)
                        .join())
                .isEqualTo(Ack.granted(1));
        await().until(() -> NotReady.reasons(health).isEmpty());
        assertThat(cluster.meters.get("hereabouts.edge.kafka.disk.full").gauge().value())
                .isEqualTo(1);
        String[] settings = {"--kafka=" + servers, "--set=topics.partitions=1"};
        assertThat(CommandResult.of("doctor -p 1".split(" "), settings).out())
                .containsPattern("FAILED +disk .*topics.retention");
        String trip = "../../docs/examples/fleet/trip";
        assertThat(CommandResult.of(new String[] {"replay", trip + ".csv", "--mapping=" + trip + ".json"}, settings)
                        .err())
                .contains("almost full");

        Files.delete(otherFile);

        await().until(() -> subscriber.publish(publisher, "publisher").join().equals(Ack.SUCCESS));
        subscriber.verify();
    }

    /** This test is slow because Kafka deletes nothing in the first 30 s after its start. */
    @Test
    void shouldRecoverWhenUpIsRestartedWithAShorterRetention() throws Exception {
        try (EmbeddedStack stack = up("1d");
                var subscriber = new VerifyingSubscriber(stack.mqttPort(), Cluster.CITY);
                MqttTestClient publisher = MqttTestClient.connected(stack.mqttPort(), "publisher")) {
            fill(subscriber, publisher);
        }

        int port = started.add(up("5s")).mqttPort();

        MqttTestClient client = started.add(MqttTestClient.connected(port, "client"));
        client.subscribe("new", MqttQos.AT_LEAST_ONCE);
        await().atMost(Duration.ofMinutes(3))
                .until(() -> client.publishAsync("new", 1, "1").join().equals(Ack.SUCCESS)
                        && !client.payloads().isEmpty());
    }

    private EmbeddedStack up(String retention) throws Exception {
        Map<String, String> settings = Map.of(
                "data",
                disk.directory().toString(),
                "kafka.port",
                "0",
                "mqtt.port",
                "0",
                "topics.partitions",
                "1",
                "topics.retention",
                retention);
        return EmbeddedStack.launch(
                Settings.load(Optional.empty(), settings, Map.of()),
                new SimpleMeterRegistry(),
                Cluster.CITY.entities());
    }

    /** Publishes 20 MB, which Kafka stores twice, and waits for a refusal. */
    private static void fill(VerifyingSubscriber subscriber, MqttTestClient publisher) {
        for (int i = 0; i < 100; i++) {
            subscriber.publish(publisher, "publisher", 1, 200_000).join();
        }
        assertThat(subscriber.acknowledged()).isGreaterThan(50);
        await().untilAsserted(() -> assertThat(
                        subscriber.publish(publisher, "publisher").join().reason())
                .contains("disk is almost full"));
    }
}
