package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.FaultProxy;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a stack while Kafka is unreachable, and while its responses are delayed by less and by more than the publish
 * timeout.
 */
@Tag("chaos")
class SlowKafkaIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
    private static final Duration PUBLISH_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration BELOW_TIMEOUT = Duration.ofMillis(400);
    private static final Duration BEYOND_TIMEOUT = PUBLISH_TIMEOUT.plusSeconds(2);
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final int QUOTA_EXCEEDED = 0x97;
    private static final int SOME = 50;

    /** The size of a large payload. {@link #FLOOD} such payloads exceed the 8 MiB that may be in flight to Kafka. */
    private static final int LARGE = 1_000_000;

    private static final int FLOOD = 24;

    @TempDir
    Path directory;

    private final Started started = new Started();
    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private final ProcessHealth health = EmbeddedStack.health();
    private Fixture fixture;

    /** A stack whose components all reach Kafka through the proxy. */
    private record Fixture(FaultProxy proxy, int port, VerifyingSubscriber subscriber, Wiring wiring) {}

    @BeforeEach
    void start() throws Exception {
        RestartableKafka kafka = started.add(new RestartableKafka(directory.resolve("kafka"), 1));
        FaultProxy proxy = kafka.proxies().get(0);
        StackSettings settings = Settings.load(
                Optional.empty(),
                Map.of(
                        "kafka.bootstrap-servers",
                        "127.0.0.1:" + proxy.port(),
                        "edge.publish-timeout",
                        PUBLISH_TIMEOUT.toSeconds() + "s",
                        "mqtt.port",
                        "0",
                        "data",
                        directory.toString()),
                Map.of());
        EmbeddedStack stack = started.add(EmbeddedStack.launch(settings, metrics, CITY.entities(), health, line -> {}));
        fixture = new Fixture(
                proxy, stack.mqttPort(), started.add(new VerifyingSubscriber(stack.mqttPort(), CITY)), stack.wiring());
        await().atMost(SOON).until(() -> NotReady.reasons(health).isEmpty());
    }

    @AfterEach
    void stop() {
        fixture.proxy().restore();
        started.close();
    }

    @Test
    void shouldAcknowledgeLateAndDeliverEverythingWhileKafkaIsSlow() {
        VerifyingSubscriber subscriber = fixture.subscriber();
        MqttTestClient publisher = started.add(MqttTestClient.connected(fixture.port(), "publisher"));
        fixture.proxy().delay(BELOW_TIMEOUT);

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
        assertThat(counted("hereabouts.edge.refused")).isZero();
        assertThat(counted("hereabouts.edge.dropped")).isZero();
        subscriber.verify();
    }

    @Test
    void shouldKeepRoutingWhenKafkaIsSlowToReportAMissingTopic() throws Exception {
        Interest interest = new Interest(NeighborhoodId.EVERYWHERE, TopicFilter.parse("#"), EdgeId.of("gone"));
        // The delay counts twice, because the router sends two requests to find out that the Kafka topic is missing.
        fixture.proxy().delay(Duration.ofMillis(1_500));
        try (KafkaProducer<byte[], byte[]> edge =
                new KafkaProducer<>(fixture.wiring().kafka().producer("gone"))) {
            edge.send(new ProducerRecord<>(
                            fixture.wiring().topics().interests(),
                            Partitions.partitionOf(interest.neighborhood(), 12),
                            Keys.interest(interest),
                            Framing.encode(new InterestRequest("", 1L))))
                    .get();
        }

        await().atMost(SOON)
                .until(() -> counted("hereabouts.router.dropped") + counted("hereabouts.router.threads.died") > 0);
        assertThat(counted("hereabouts.router.threads.died")).isZero();
        fixture.proxy().restore();
        MqttTestClient publisher = started.add(MqttTestClient.connected(fixture.port(), "publisher"));
        assertThat(fixture.subscriber().publish(publisher, "publisher").join()).isEqualTo(Ack.SUCCESS);
        fixture.subscriber().verify();
    }

    @Test
    void shouldAcknowledgeNothingThatTimedOutAndRecover() {
        VerifyingSubscriber subscriber = fixture.subscriber();
        MqttTestClient publisher = started.add(MqttTestClient.connected(fixture.port(), "publisher"));
        for (int i = 0; i < SOME; i++) {
            assertThat(subscriber.publish(publisher, "publisher").join()).isEqualTo(Ack.SUCCESS);
        }
        MqttTestClient flood = started.add(MqttTestClient.connected(fixture.port(), "flood"));
        MqttTestClient exact = started.add(
                MqttTestClient.builder(fixture.port(), "exact").reconnecting().build());
        exact.resumeSession(600);
        MqttTestClient refused = started.add(MqttTestClient.connected(fixture.port(), "refused"));

        fixture.proxy().delay(BEYOND_TIMEOUT);
        long start = System.nanoTime();
        CompletableFuture<Ack> held = subscriber.publish(publisher, "publisher");
        CompletableFuture<Ack> once = subscriber.publish(exact, "exact", 2, 100);
        for (int i = 0; i < FLOOD; i++) {
            var unused = subscriber.publish(flood, "flood", 0, LARGE);
        }

        await().until(() ->
                metrics.get("hereabouts.edge.publishers.paused").gauge().value() == 1);
        assertThat(held).as("the flood is paused before anything times out").isNotDone();
        Ack disconnected = held.join();
        assertThat(disconnected.code()).isEqualTo(QUOTA_EXCEEDED);
        assertThat(disconnected.reason()).contains("Kafka has not acknowledged");
        assertThat(publisher.isConnected()).isFalse();
        assertThat(System.nanoTime() - start).as("held").isGreaterThanOrEqualTo(PUBLISH_TIMEOUT.toNanos());
        await().atMost(SOON).until(() -> dropped("kafka") + dropped("refused") == FLOOD);
        assertRefused(subscriber, refused, "refused");

        fixture.proxy().restore();
        assertThat(once.join()).as("QoS 2 is written however long it takes").isEqualTo(Ack.SUCCESS);
        int acknowledged = subscriber.acknowledged();
        await().atMost(SOON).until(() -> NotReady.reasons(health).isEmpty());
        MqttTestClient next = started.add(MqttTestClient.connected(fixture.port(), "next"));
        assertThat(subscriber.publish(next, "next").join()).isEqualTo(Ack.SUCCESS);
        assertThat(subscriber.publish(exact, "exact", 2, 100).join()).isEqualTo(Ack.SUCCESS);
        assertThat(subscriber.acknowledged()).isEqualTo(acknowledged + 2);
        subscriber.verify();
        assertThat(FLOOD - subscriber.receivedAtQos0())
                .as("what did not come is counted")
                .isLessThanOrEqualTo((int) (dropped("kafka") + dropped("refused")));
    }

    @Test
    void shouldAcknowledgeNothingWhileKafkaIsUnreachableAndRecover() {
        MqttTestClient exact = started.add(
                MqttTestClient.builder(fixture.port(), "exact").reconnecting().build());
        exact.resumeSession(600);
        assertOutageAndRecovery(exact, fixture.proxy()::blackhole);
        assertOutageAndRecovery(exact, fixture.proxy()::cut);
    }

    private void assertOutageAndRecovery(MqttTestClient exact, Runnable cutOff) {
        VerifyingSubscriber subscriber = fixture.subscriber();
        MqttTestClient publisher = started.add(MqttTestClient.connected(fixture.port(), "publisher"));
        assertThat(subscriber.publish(publisher, "publisher").join()).isEqualTo(Ack.SUCCESS);
        MqttTestClient refused = started.add(MqttTestClient.connected(fixture.port(), "refused"));

        cutOff.run();
        CompletableFuture<Ack> once = subscriber.publish(exact, "exact", 2, 100);
        assertThat(subscriber.publish(publisher, "publisher").join().code()).isEqualTo(QUOTA_EXCEEDED);
        await().atMost(SOON).until(() -> NotReady.reasons(health).stream()
                .anyMatch(reason -> reason.startsWith("edge: Kafka does not answer")));
        assertRefused(subscriber, refused, "refused");
        assertThat(once).as("QoS 2 waits for Kafka").isNotDone();

        fixture.proxy().restore();
        assertThat(once.join()).isEqualTo(Ack.SUCCESS);
        await().atMost(SOON).until(() -> NotReady.reasons(health).isEmpty());
        MqttTestClient next = started.add(MqttTestClient.connected(fixture.port(), "next"));
        assertThat(subscriber.publish(next, "next").join()).isEqualTo(Ack.SUCCESS);
        subscriber.verify();
    }

    private void assertRefused(VerifyingSubscriber subscriber, MqttTestClient client, String name) {
        assertThat(MqttTestClient.create(fixture.port(), "new").tryConnect()).isEqualTo(0x88);
        Ack ack = subscriber.publish(client, name).join();
        assertThat(ack.code()).isEqualTo(QUOTA_EXCEEDED);
        assertThat(ack.reason()).contains("Kafka does not answer");
        assertThat(client.publishAsync("plain", 1, "x").join().code()).isEqualTo(QUOTA_EXCEEDED);
        assertThat(client.isConnected()).as("refused by a PUBACK").isTrue();
        double before = dropped("refused");
        var unused = subscriber.publish(client, name, 0, 100);
        await().until(() -> dropped("refused") == before + 1);
        assertThat(NotReady.reasons(health)).anyMatch(reason -> reason.startsWith("edge: Kafka does not answer"));
    }

    private double dropped(String reason) {
        return sum(metrics.find("hereabouts.edge.dropped").tags("qos", "0", "reason", reason).counters().stream());
    }

    private double counted(String name) {
        return sum(metrics.find(name).counters().stream());
    }

    private static double sum(Stream<Counter> counters) {
        return counters.mapToDouble(Counter::count).sum();
    }
}
