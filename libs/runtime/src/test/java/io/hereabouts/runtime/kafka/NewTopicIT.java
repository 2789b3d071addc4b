package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.testkit.kafka.KafkaProxy;
import io.hereabouts.testkit.kafka.TestKafka;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/**
 * Tests the first writes to a new Kafka topic while its broker does not know yet that it is the leader (KAFKA-15591).
 * The broker rejects the first batch and accepts the second. From then on, it rejects retries of the first batch as out
 * of order.
 */
class NewTopicIT {

    private static final TestKafka KAFKA = TestKafka.shared();

    private final NotLeaderYet broker = new NotLeaderYet();
    private final TopicCatalogue topics = new TopicCatalogue(KAFKA.prefix(), 1, (short) 1, Duration.ofDays(1));

    @AfterAll
    static void stopKafka() {
        KAFKA.close();
    }

    /** This is the control experiment. It shows that the test with a probed Kafka topic could detect a lost write. */
    @Test
    void shouldLoseTheFirstWriteToATopicThatWasNotProbed() throws Exception {
        TopicSpec topic = topics.deliveriesOf(EdgeId.of("unprobed"));
        try (KafkaProxy proxy = KafkaProxy.before(KAFKA, broker)) {
            KafkaConnection kafka = KafkaConnection.to(proxy.bootstrapServers());
            try (Admin admin = Admin.create(kafka.base("test"));
                    KafkaProducer<byte[], byte[]> producer = producer(kafka)) {
                admin.createTopics(List.of(new NewTopic(topic.name(), topic.partitions(), (short) 1)))
                        .all()
                        .get();
                Future<RecordMetadata> first = send(producer, topic, "first");
                assertThat(broker.awaitFirst(30)).isTrue();
                Future<RecordMetadata> second = send(producer, topic, "second");

                assertThat(second.get().offset()).isZero();
                assertThatThrownBy(first::get)
                        .cause()
                        .isInstanceOfAny(OutOfOrderSequenceException.class, TimeoutException.class);
            }
            assertThat(read(topic)).containsExactly("second");
        }
    }

    /** The same can happen to the first writes of any new producer, such as that of a restarted router. */
    @Test
    void shouldKeepTheOrderOfTheFirstWritesOfAnOrderedProducer() throws Exception {
        TopicSpec topic = topics.deliveriesOf(EdgeId.of("ordered"));
        try (TopicAdmin admin = new TopicAdmin(KafkaConnection.to(KAFKA.bootstrapServers()), topics)) {
            admin.create(List.of(topic));
        }
        try (KafkaProxy proxy = KafkaProxy.before(KAFKA, broker);
                var producer = new OrderedProducer(
                        KafkaConnection.to(proxy.bootstrapServers()).producer("ordered"))) {
            var _ = send(producer, topic, "first");
            assertThat(broker.awaitFirst(30)).isTrue();
            send(producer, topic, "second").get();
        }
        assertThat(read(topic)).containsExactly("first", "second");
    }

    @Test
    void shouldLoseNothingOfATopicThatTopicAdminCreated() throws Exception {
        TopicSpec topic = topics.deliveriesOf(EdgeId.of("probed"));
        try (KafkaProxy proxy = KafkaProxy.before(KAFKA, broker)) {
            KafkaConnection kafka = KafkaConnection.to(proxy.bootstrapServers());
            try (TopicAdmin admin = new TopicAdmin(kafka, topics);
                    KafkaProducer<byte[], byte[]> producer = producer(kafka)) {
                admin.create(List.of(topic));
                assertThat(broker.awaitFirst(0))
                        .as("the probe came when the broker did not lead yet")
                        .isTrue();
                Future<RecordMetadata> first = send(producer, topic, "first");
                Future<RecordMetadata> second = send(producer, topic, "second");

                assertThat(first.get().offset()).isLessThan(second.get().offset());
            }
            assertThat(read(topic)).containsExactly("first", "second");
        }
    }

    /** Returns a producer with the product's settings, but shorter timeouts. */
    private static KafkaProducer<byte[], byte[]> producer(KafkaConnection kafka) {
        Map<String, Object> settings = kafka.producer("new-topic");
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 3_000);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 4_000);
        return new KafkaProducer<>(settings);
    }

    private static Future<RecordMetadata> send(KafkaProducer<byte[], byte[]> producer, TopicSpec topic, String value) {
        return producer.send(new ProducerRecord<>(
                topic.name(), 0, "k".getBytes(StandardCharsets.UTF_8), value.getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns the values in partition 0 of the Kafka topic, except probe records. */
    private static List<String> read(TopicSpec topic) {
        List<String> values = new ArrayList<>();
        KafkaConnection direct = KafkaConnection.to(KAFKA.bootstrapServers());
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(direct.consumer("test-reader"))) {
            TopicPartition partition = new TopicPartition(topic.name(), 0);
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
            while (consumer.position(partition) < end) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                    if (!Keys.isProbe(record.key())) {
                        values.add(new String(record.value(), StandardCharsets.UTF_8));
                    }
                }
            }
        }
        return values;
    }
}
