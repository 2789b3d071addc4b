package io.hereabouts.bridge.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.testkit.kafka.KafkaProxy;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the producers of an edge while no broker answers, and when the brokers come back at other addresses. */
class MovedBrokersIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final TestKafka kafka = TestKafka.shared();
    private final String topic = kafka.prefix() + "publications";
    private KafkaProxy proxy;

    @BeforeEach
    void startProxy() throws Exception {
        var topics = new TopicCatalogue(kafka.prefix(), 1, (short) 1, Duration.ofDays(1));
        try (TopicAdmin admin = new TopicAdmin(KafkaConnection.to(kafka.bootstrapServers()), topics)) {
            admin.create(List.of(new TopicSpec(topic, 1, Map.of())));
        }
        proxy = KafkaProxy.before(kafka, (request, connection) -> connection.forward(request));
        proxy.moveBroker();
    }

    @AfterEach
    void stopProxy() throws Exception {
        proxy.close();
        kafka.close();
    }

    @Test
    void shouldStoreTheRecordsOfAnOutageOnceAndInOrderAtTheNewAddress() throws Exception {
        try (EdgeProducer producer = EdgeProducer.openWithoutTimeout(connection(), "edge", List.of(topic))) {
            long first = send(producer, 0, 1).get();
            List<CompletableFuture<Long>> offsets = new ArrayList<>();

            proxy.down(true);
            offsets.add(send(producer, 0, 1));
            await().atMost(TIMEOUT).until(() -> proxy.refusedBootstraps() > 0);
            for (int i = 0; i < 100; i++) {
                offsets.add(send(producer, 0, 1));
            }
            assertThat(offsets).noneMatch(CompletableFuture::isDone);
            assertThat(producer.partitionsOf(topic)).isEqualTo(1);

            proxy.moveBroker();
            proxy.down(false);
            offsets.add(send(producer, 0, 1));

            for (int i = 0; i < offsets.size(); i++) {
                assertThat(offsets.get(i)).succeedsWithin(TIMEOUT).isEqualTo(first + 1 + i);
            }
        }
    }

    @Test
    void shouldLimitTheTimeAndTheMemoryOfWaitingRecords() throws Exception {
        KafkaHealth health = new KafkaHealth();
        try (EdgeProducer producer =
                EdgeProducer.open(connection(), "edge", Duration.ofSeconds(2), List.of(topic), health)) {
            proxy.down(true);
            var _ = send(producer, 0, 1);
            await().atMost(TIMEOUT).until(() -> proxy.refusedBootstraps() > 0);

            assertThat(failureOf(send(producer, 0, 1_000_000))).isInstanceOf(BufferExhaustedException.class);
            assertThat(failureOf(send(producer, 0, 1))).isExactlyInstanceOf(TimeoutException.class);
            assertThat(health.isDown()).isTrue();

            proxy.moveBroker();
            proxy.down(false);

            await().atMost(TIMEOUT).until(() -> failureOf(send(producer, 0, 1)) == null);
            assertThat(health.isDown()).isFalse();
        }
    }

    @Test
    void shouldLetNoRecordWaitForAPartitionOrATopicThatDoesNotExist() throws Exception {
        try (EdgeProducer producer = EdgeProducer.openWithoutTimeout(connection(), "edge", List.of(topic))) {
            CompletableFuture<Exception> missingTopic = new CompletableFuture<>();
            producer.send(
                    new ProducerRecord<>(topic + "-missing", new byte[1]),
                    (offset, failure) -> missingTopic.complete(failure));

            assertThat(failureOf(send(producer, 1, 1))).isInstanceOf(TimeoutException.class);
            assertThat(missingTopic).succeedsWithin(TIMEOUT).isInstanceOf(TimeoutException.class);
            assertThat(send(producer, 0, 1)).succeedsWithin(TIMEOUT);
        }
    }

    @Test
    void shouldFailWaitingRecordsWhenAbandoned() throws Exception {
        try (EdgeProducer producer = EdgeProducer.openWithoutTimeout(connection(), "edge", List.of(topic))) {
            proxy.down(true);
            var _ = send(producer, 0, 1);
            await().atMost(TIMEOUT).until(() -> proxy.refusedBootstraps() > 0);
            CompletableFuture<Long> waiting = send(producer, 0, 1);

            producer.abandon();

            assertThat(failureOf(waiting)).isNotNull();
        }
    }

    private KafkaConnection connection() {
        return new KafkaConnection(
                proxy.bootstrapServers(), Map.of("enable.metrics.push", "false", "producer.buffer.memory", "1000000"));
    }

    private static @Nullable Throwable failureOf(CompletableFuture<Long> offset) {
        await().atMost(TIMEOUT).until(offset::isDone);
        return offset.isCompletedExceptionally() ? offset.exceptionNow() : null;
    }

    private CompletableFuture<Long> send(EdgeProducer producer, int partition, int bytes) {
        CompletableFuture<Long> stored = new CompletableFuture<>();
        producer.send(new ProducerRecord<>(topic, partition, null, new byte[bytes]), (offset, failure) -> {
            if (failure == null) {
                stored.complete(offset);
            } else {
                stored.completeExceptionally(failure);
            }
        });
        return stored;
    }
}
