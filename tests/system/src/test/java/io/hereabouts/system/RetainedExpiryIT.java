package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Jvm;
import io.hereabouts.testkit.process.WallClock;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts an edge with a small heap on retained messages that have ended. The tests write to the Kafka topic
 * {@code retained} themselves, because no edge of this version would leave such a backlog behind.
 */
class RetainedExpiryIT {

    private static final int HEAP_MEGABYTES = 96;
    private static final int LARGE = 1_000_000;
    private static final long EXPIRED = 0;
    private static final long TEN_MINUTES = 600;

    private Cluster cluster;
    private KafkaProducer<byte[], byte[]> producer;
    private long offset;

    @BeforeEach
    void createTopics(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory);
        producer = cluster.add(new KafkaProducer<>(cluster.kafka.producer("test")));
    }

    @AfterEach
    void close() throws Exception {
        cluster.close();
    }

    @Test
    void shouldStartOnMoreEndedMessagesThanItsHeapHoldsAndDeleteTheExpiredOnes() throws Exception {
        // A client can fill the retained memory with the keys of one partition at a time, and clear them again.
        for (int partition = 0; partition < cluster.topics.fixedPartitions(); partition++) {
            List<String> topics = topicsIn(partition, 9);
            topics.forEach(topic -> retain(topic, LARGE, null));
            topics.forEach(topic -> send(topic, null));
        }
        retain("kept", 1, null);
        retain("replaced", 1, null);
        retain("replaced", 1, EXPIRED);
        retain("renewed", 1, EXPIRED);
        retain("renewed", 1, TEN_MINUTES);
        IntStream.range(0, HEAP_MEGABYTES).forEach(i -> retain("large/" + i, LARGE, EXPIRED));
        IntStream.range(0, 5_000).forEach(i -> retain("small/" + i, 1, EXPIRED));
        producer.flush();

        ChildProcess edge = cluster.add(edge().start()).awaitReady();

        assertThat(retainedBy(edge)).isEqualTo(2);
        awaitInKafka("kept", "renewed");
        assertThat(retainedBy(edge)).isEqualTo(2);
    }

    @Test
    void shouldDeleteWhatExpiresWhileItRunsButNothingEarlyIfItsClockIsAhead() throws Exception {
        retain("loaded", 1, TEN_MINUTES);
        producer.flush();
        WallClock clock = new WallClock(cluster.directory);
        clock.step(Duration.ofHours(1));
        ChildProcess edge =
                cluster.add(edge().environment(clock.environment()).start()).awaitReady();

        retain("followed", 1, TEN_MINUTES);
        retain("short", 1, 1L);
        producer.flush();

        awaitInKafka("loaded", "followed");
        await().until(() -> retainedBy(edge) == 2);
    }

    private Jvm edge() {
        return cluster.jvm("edge").heap(HEAP_MEGABYTES);
    }

    private static double retainedBy(ChildProcess edge) throws Exception {
        return new Http(edge.port("http"))
                .metrics().entrySet().stream()
                        .filter(metric -> metric.getKey().matches("hereabouts_edge_retained(\\{.*)?"))
                        .findFirst()
                        .orElseThrow()
                        .getValue();
    }

    /** Waits until compaction would leave exactly these topic names. */
    private void awaitInKafka(String... topics) {
        await().pollInterval(Duration.ofSeconds(2))
                .untilAsserted(() -> assertThat(CompactedView.of(cluster.kafka, cluster.topics.retained())
                                .keySet())
                        .map(key -> key.substring(key.indexOf('/') + 1, key.indexOf('\0')))
                        .containsExactlyInAnyOrder(topics));
    }

    private List<String> topicsIn(int partition, int count) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "cleared/" + i)
                .filter(topic -> partitionOf(keyOf(topic)) == partition)
                .limit(count)
                .toList();
    }

    private void retain(String topic, int bytes, @Nullable Long expirySeconds) {
        send(
                topic,
                Framing.encode(Publication.newBuilder()
                        .setTopic(topic)
                        .setPublicationId("id-" + offset)
                        .setPublisher("publisher")
                        .setEdge("earlier")
                        .setQos(1)
                        .setRetain(true)
                        .setEventTime(System.currentTimeMillis())
                        .setMessageExpiryInterval(expirySeconds)
                        .setUserProperties(List.of())
                        .setPayload(ByteBuffer.allocate(bytes))
                        .build()));
    }

    private void send(String topic, byte @Nullable [] value) {
        byte[] key = keyOf(topic);
        var position = new SourcePosition(1, 0, offset++);
        var _ = producer.send(
                new ProducerRecord<>(cluster.topics.retained(), partitionOf(key), key, value, position.headers()));
    }

    private static byte[] keyOf(String topic) {
        return new RetainedKey(topic, "sensor/1").bytes();
    }

    private int partitionOf(byte[] key) {
        return Partitions.partitionOf(key, cluster.topics.fixedPartitions());
    }
}
