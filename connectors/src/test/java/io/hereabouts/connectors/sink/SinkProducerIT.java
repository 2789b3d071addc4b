package io.hereabouts.connectors.sink;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class SinkProducerIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @AutoClose
    private final TestKafka kafka = TestKafka.shared();

    @AutoClose("shutdownNow")
    private final ExecutorService executor = Executors.newSingleThreadExecutor();

    private final KafkaConnection connection = KafkaConnection.to(kafka.bootstrapServers());
    private final String topic = kafka.prefix() + "out";

    @Test
    void shouldContinueWhenTheKafkaTopicIsRecreatedWithFewerPartitions() throws Exception {
        create(4);
        Map<String, Object> settings = connection.producer("sink");
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, Integer.MAX_VALUE);
        SinkProducer producer = new SinkProducer(settings, new TargetTopic(topic, Map.of()), executor);
        try (Admin admin = Admin.create(connection.base("test"))) {
            assertThat(send(producer).get().partition()).isPositive();
            admin.deleteTopics(List.of(topic)).all().get();
            await().atMost(TIMEOUT)
                    .until(() -> TopicAdmin.partitionsOf(admin, topic).isEmpty());
            create(1);

            var writes = List.of(send(producer), send(producer), send(producer));

            assertThat(writes).allSatisfy(write -> assertThat(write).succeedsWithin(TIMEOUT));
            assertThat(writes).map(write -> write.get().partition()).containsOnly(0);
            assertThat(writes.stream().map(write -> write.join().offset()).toList())
                    .isSorted();
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    private void create(int partitions) throws Exception {
        var topics = new TopicCatalogue(kafka.prefix(), 1, (short) 1, Duration.ofDays(1));
        try (TopicAdmin admin = new TopicAdmin(connection, topics)) {
            admin.create(List.of(new TopicSpec(topic, partitions, Map.of())));
        }
    }

    private CompletableFuture<RecordMetadata> send(SinkProducer producer) {
        CompletableFuture<RecordMetadata> stored = new CompletableFuture<>();
        var record =
                new ProducerRecord<>(topic, null, System.currentTimeMillis(), "van/1".getBytes(UTF_8), new byte[1]);
        executor.execute(() -> producer.send(record, (metadata, failure) -> {
            if (failure == null) {
                stored.complete(metadata);
            } else {
                stored.completeExceptionally(failure);
            }
        }));
        return stored;
    }
}
