package io.hereabouts.bridge.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.testkit.kafka.KafkaProxy;
import io.hereabouts.testkit.kafka.TestKafka;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests which records Kafka stores when a producer times out on one record and continues with the next ones. */
@Tag("slow")
class EdgeProducerIT {

    private static final TestKafka KAFKA = TestKafka.shared();
    private static final KafkaConnection DIRECT = KafkaConnection.to(KAFKA.bootstrapServers());
    private static final String TOPIC = KAFKA.prefix() + "publications";
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    /**
     * Simulates a partition leader that stalls while it waits for a dead follower. Such a leader reads no more requests
     * from the connection. When the follower is fenced, the leader processes those requests, although the producer has
     * long closed the connection. Here that happens just before the second request of the new connection.
     */
    private static final class StalledLeader implements KafkaProxy.Interceptor {
        private final List<byte[]> unread = new ArrayList<>();
        private boolean stalled;
        private int sinceStall;

        synchronized void stall(boolean now) {
            stalled = now;
            sinceStall = 0;
        }

        @Override
        public synchronized void produce(byte[] request, KafkaProxy.Connection connection) throws IOException {
            if (stalled) {
                unread.add(request);
                return;
            }
            if (++sinceStall == 2) {
                for (byte[] late : unread) {
                    connection.askBroker(late);
                }
            }
            connection.forward(request);
        }
    }

    @AfterAll
    static void stopKafka() {
        KAFKA.close();
    }

    @Test
    void shouldStoreARecordOnceAfterItsPredecessorHasTimedOut() throws Exception {
        try (Admin admin = Admin.create(DIRECT.base("test"))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
        }
        StalledLeader leader = new StalledLeader();
        try (KafkaProxy proxy = KafkaProxy.before(KAFKA, leader);
                EdgeProducer producer = EdgeProducer.open(
                        KafkaConnection.to(proxy.bootstrapServers()),
                        "edge",
                        TIMEOUT,
                        List.of(TOPIC),
                        new KafkaHealth())) {
            assertThat(send(producer, "before").get()).isTrue();

            leader.stall(true);
            CompletableFuture<Boolean> givenUp = send(producer, "given up");
            // The test waits here, so that the next record expires well after this one.
            await().during(TIMEOUT.dividedBy(2)).atMost(TIMEOUT).until(() -> !givenUp.isDone());
            CompletableFuture<Boolean> next = send(producer, "next");
            assertThat(givenUp.get()).isFalse();
            leader.stall(false);
            proxy.disconnect();

            assertThat(next.get()).isTrue();
            assertThat(send(producer, "after").get()).isTrue();
        }

        assertThat(stored()).containsOnlyOnce("before", "next", "after").endsWith("next", "after");
    }

    @Test
    void shouldFailTheLivenessCheckAfterAFatalError() throws Exception {
        String topic = KAFKA.prefix() + "refused";
        try (Admin admin = Admin.create(DIRECT.base("test"))) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        }
        try (KafkaProxy proxy = KafkaProxy.before(KAFKA, (request, connection) -> connection.forward(request));
                EdgeProducer producer = EdgeProducer.openWithoutTimeout(
                        KafkaConnection.to(proxy.bootstrapServers()), "edge", List.of(topic))) {
            proxy.rewrite(
                    ProduceResponseData.class,
                    answer -> answer.responses()
                            .forEach(each -> each.partitionResponses()
                                    .getFirst()
                                    .setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code())));

            await().atMost(Duration.ofMinutes(1)).until(() -> {
                producer.send(new ProducerRecord<>(topic, new byte[1]), (offset, failure) -> {});
                return producer.dead().isPresent();
            });
        }
    }

    /** Sends a record. The future completes with true if Kafka acknowledged the record, and with false otherwise. */
    private static CompletableFuture<Boolean> send(EdgeProducer producer, String value) {
        CompletableFuture<Boolean> acknowledged = new CompletableFuture<>();
        producer.send(
                new ProducerRecord<>(TOPIC, value.getBytes(StandardCharsets.UTF_8)),
                (offset, failure) -> acknowledged.complete(failure == null));
        return acknowledged;
    }

    private static List<String> stored() {
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(DIRECT.consumer("test"))) {
            List<TopicPartition> partition = List.of(new TopicPartition(TOPIC, 0));
            consumer.assign(partition);
            consumer.seekToBeginning(partition);
            long end = Collections.max(consumer.endOffsets(partition).values());
            while (values.size() < end) {
                consumer.poll(TIMEOUT)
                        .forEach(record -> values.add(new String(record.value(), StandardCharsets.UTF_8)));
            }
        }
        return values;
    }
}
