package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.FaultProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a stack while Kafka is unreachable, and while its responses are delayed by less and by more than the publish
 * timeout.
 */
@Tag("chaos")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SlowKafkaIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
    private static final Duration PUBLISH_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration BELOW_TIMEOUT = Duration.ofMillis(400);
    private static final Duration BEYOND_TIMEOUT = PUBLISH_TIMEOUT.plusSeconds(2);
    private static final int QUOTA_EXCEEDED = 0x97;
    private static final int SOME = 50;

    /** The size of a large payload. {@link #FLOOD} such payloads exceed the 8 MiB that may be in flight to Kafka. */
    private static final int LARGE = 1_000_000;

    private static final int FLOOD = 24;

    private final Started started = new Started();
    private final Started clients = new Started();
    private final ProcessHealth health = EmbeddedStack.health();

    /** The proxy through which all components reach Kafka. */
    private FaultProxy proxy;

    private Cluster cluster;
    private int port;
    private VerifyingSubscriber subscriber;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        proxy = started.add(new RestartableKafka(directory.resolve("kafka"), 1))
                .proxies()
                .get(0);
        cluster = started.add(new Cluster(directory, "127.0.0.1:" + proxy.port(), TopicCatalogue.withPartitions(2)));
        StackSettings settings = cluster.settings("edge.publish-timeout=" + PUBLISH_TIMEOUT.toSeconds() + "s");
        port = cluster.add(EmbeddedStack.launch(settings, cluster.meters, CITY.entities(), health, line -> {}))
                .mqttPort();
        subscriber = cluster.add(new VerifyingSubscriber(port, CITY));
    }

    @BeforeEach
    void awaitReady() {
        await().until(() -> NotReady.reasons(health).isEmpty());
    }

    @AfterEach
    void restoreKafka() {
        proxy.restore();
        clients.close();
    }

    @AfterAll
    void stop() {
        started.close();
    }

    @Test
    void shouldAcknowledgeLateAndDeliverEverythingWhileKafkaIsSlow() {
        MqttTestClient publisher = clients.add(MqttTestClient.connected(port, "publisher"));
        double failures = failures();
        proxy.delay(BELOW_TIMEOUT);

        for (int i = 0; i < 3; i++) {
            long start = System.nanoTime();
            assertThat(subscriber.publish(publisher, "publisher").join()).isEqualTo(Ack.SUCCESS);
            assertThat(System.nanoTime() - start).as("late").isGreaterThanOrEqualTo(BELOW_TIMEOUT.toNanos());
        }
        List<CompletableFuture<Ack>> acks = new ArrayList<>();
        for (int i = 0; i < SOME; i++) {
            acks.add(subscriber.publish(publisher, "publisher", 1 + i % 2, 100));
        }

        assertThat(acks.stream().map(CompletableFuture::join)).containsOnly(Ack.SUCCESS);
        subscriber.awaitAcknowledged();
        assertThat(NotReady.reasons(health)).isEmpty();
        assertThat(publisher.isConnected()).as("never disconnected").isTrue();
        assertThat(subscriber.isConnected()).as("never disconnected").isTrue();
        assertThat(failures()).isEqualTo(failures);
        subscriber.verify();
    }

    @Test
    void shouldKeepRoutingWhenKafkaIsSlowToReportAMissingTopic() throws Exception {
        Interest interest = new Interest(NeighborhoodId.EVERYWHERE, TopicFilter.parse("#"), EdgeId.of("gone"));
        // The delay counts twice, because the router sends two requests to find out that the Kafka topic is missing.
        proxy.delay(Duration.ofMillis(1_500));
        try (KafkaProducer<byte[], byte[]> edge = new KafkaProducer<>(cluster.kafka.producer("gone"))) {
            edge.send(new ProducerRecord<>(
                            cluster.topics.interests(),
                            Partitions.partitionOf(interest.neighborhood(), 12),
                            Keys.interest(interest),
                            Framing.encode(new InterestRequest("", 1L))))
                    .get();
        }

        await().until(() ->
                cluster.count("hereabouts.router.dropped") + cluster.count("hereabouts.router.threads.died") > 0);
        assertThat(cluster.count("hereabouts.router.threads.died")).isZero();
        proxy.restore();
        MqttTestClient publisher = clients.add(MqttTestClient.connected(port, "publisher"));
        assertThat(subscriber.publish(publisher, "publisher").join()).isEqualTo(Ack.SUCCESS);
        subscriber.verify();
    }

    @Test
    void shouldAcknowledgeNothingThatTimedOutAndRecover() {
        MqttTestClient publisher = clients.add(MqttTestClient.connected(port, "publisher"));
        for (int i = 0; i < SOME; i++) {
            assertThat(subscriber.publish(publisher, "publisher").join()).isEqualTo(Ack.SUCCESS);
        }
        MqttTestClient flood = clients.add(MqttTestClient.connected(port, "flood"));
        MqttTestClient exact =
                clients.add(MqttTestClient.builder(port, "exact").reconnecting().build());
        exact.resumeSession(600);
        MqttTestClient refused = clients.add(MqttTestClient.connected(port, "refused"));

        double droppedBefore = droppedAtQos0();
        proxy.delay(BEYOND_TIMEOUT);
        long start = System.nanoTime();
        CompletableFuture<Ack> held = subscriber.publish(publisher, "publisher");
        CompletableFuture<Ack> once = subscriber.publish(exact, "exact", 2, 100);
        for (int i = 0; i < FLOOD; i++) {
            var _ = subscriber.publish(flood, "flood", 0, LARGE);
        }

        await().until(() ->
                cluster.meters.get("hereabouts.edge.publishers.paused").gauge().value() == 1);
        assertThat(held).as("the flood is paused before anything times out").isNotDone();
        Ack disconnected = held.join();
        assertThat(disconnected.code()).isEqualTo(QUOTA_EXCEEDED);
        assertThat(disconnected.reason()).contains("Kafka has not acknowledged");
        assertThat(publisher.isConnected()).isFalse();
        assertThat(System.nanoTime() - start).as("held").isGreaterThanOrEqualTo(PUBLISH_TIMEOUT.toNanos());
        await().until(() -> droppedAtQos0() - droppedBefore == FLOOD);
        assertRefused(refused, "refused");

        proxy.restore();
        assertThat(once.join()).as("QoS 2 is written however long it takes").isEqualTo(Ack.SUCCESS);
        int acknowledged = subscriber.acknowledged();
        await().until(() -> NotReady.reasons(health).isEmpty());
        MqttTestClient next = clients.add(MqttTestClient.connected(port, "next"));
        assertThat(subscriber.publish(next, "next").join()).isEqualTo(Ack.SUCCESS);
        assertThat(subscriber.publish(exact, "exact", 2, 100).join()).isEqualTo(Ack.SUCCESS);
        assertThat(subscriber.acknowledged()).isEqualTo(acknowledged + 2);
        subscriber.verify();
        assertThat(FLOOD - subscriber.receivedAtQos0())
                .as("what did not come is counted")
                .isLessThanOrEqualTo((int) (droppedAtQos0() - droppedBefore));
    }

    @Test
    void shouldAcknowledgeNothingWhileKafkaIsUnreachableAndRecover() {
        MqttTestClient exact =
                clients.add(MqttTestClient.builder(port, "exact").reconnecting().build());
        exact.resumeSession(600);
        assertOutageAndRecovery(exact, proxy::blackhole);
        assertOutageAndRecovery(exact, proxy::cut);
    }

    private void assertOutageAndRecovery(MqttTestClient exact, Runnable cutOff) {
        MqttTestClient publisher = clients.add(MqttTestClient.connected(port, "publisher"));
        assertThat(subscriber.publish(publisher, "publisher").join()).isEqualTo(Ack.SUCCESS);
        MqttTestClient refused = clients.add(MqttTestClient.connected(port, "refused"));

        cutOff.run();
        CompletableFuture<Ack> once = subscriber.publish(exact, "exact", 2, 100);
        assertThat(subscriber.publish(publisher, "publisher").join().code()).isEqualTo(QUOTA_EXCEEDED);
        await().until(() ->
                NotReady.reasons(health).stream().anyMatch(reason -> reason.startsWith("edge: Kafka does not answer")));
        assertRefused(refused, "refused");
        assertThat(once).as("QoS 2 waits for Kafka").isNotDone();

        proxy.restore();
        assertThat(once.join()).isEqualTo(Ack.SUCCESS);
        await().until(() -> NotReady.reasons(health).isEmpty());
        MqttTestClient next = clients.add(MqttTestClient.connected(port, "next"));
        assertThat(subscriber.publish(next, "next").join()).isEqualTo(Ack.SUCCESS);
        subscriber.verify();
    }

    private void assertRefused(MqttTestClient client, String name) {
        assertThat(MqttTestClient.create(port, "new").tryConnect()).isEqualTo(0x88);
        Ack ack = subscriber.publish(client, name).join();
        assertThat(ack.code()).isEqualTo(QUOTA_EXCEEDED);
        assertThat(ack.reason()).contains("Kafka does not answer");
        assertThat(client.publishAsync("plain", 1, "x").join().code()).isEqualTo(QUOTA_EXCEEDED);
        assertThat(client.isConnected()).as("refused by a PUBACK").isTrue();
        double before = dropped("refused");
        var _ = subscriber.publish(client, name, 0, 100);
        await().until(() -> dropped("refused") == before + 1);
        assertThat(NotReady.reasons(health)).anyMatch(reason -> reason.startsWith("edge: Kafka does not answer"));
    }

    private double dropped(String reason) {
        return cluster.count("hereabouts.edge.dropped", "qos", "0", "reason", reason);
    }

    private double droppedAtQos0() {
        return dropped("kafka") + dropped("refused");
    }

    private double failures() {
        return cluster.count("hereabouts.edge.refused") + cluster.count("hereabouts.edge.dropped");
    }
}
