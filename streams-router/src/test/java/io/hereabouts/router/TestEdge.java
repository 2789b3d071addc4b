package io.hereabouts.router;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Acts as an edge toward the router. It reads its deliveries from the beginning into an {@link EdgeDeliveries}. Not
 * thread-safe.
 */
final class TestEdge implements AutoCloseable {

    private final String id;
    private final TopicPartition partition;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final EdgeDeliveries log = new EdgeDeliveries();
    private boolean wasToldOfLoss;

    private TestEdge(String id, TopicPartition partition, KafkaConsumer<byte[], byte[]> consumer) {
        this.id = id;
        this.partition = partition;
        this.consumer = consumer;
    }

    /** Creates the edge's Kafka topic of deliveries, and returns an edge that reads it. */
    static TestEdge open(String id, KafkaConnection kafka, TopicCatalogue topics) throws Exception {
        EdgeId edge = EdgeId.of(id);
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(List.of(topics.deliveriesOf(edge)));
        }
        Map<String, Object> settings = kafka.consumer("test-edge-" + id);
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings);
        TopicPartition partition = new TopicPartition(topics.deliveries(edge), 0);
        consumer.assign(List.of(partition));
        consumer.seekToBeginning(List.of(partition));
        return new TestEdge(id, partition, consumer);
    }

    EdgeDeliveries log() {
        return log;
    }

    /** Reads until the interest is active in every partition it was written to. */
    void awaitApplied(Map<Integer, Long> positions, Duration timeout) {
        await("applied " + positions, timeout, () -> log.hasApplied(positions));
    }

    void await(String what, Duration timeout, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > deadline) {
                throw new ConditionTimeoutException("edge " + id + ": not within " + timeout + ": " + what);
            }
            poll(Duration.ofMillis(50));
        }
    }

    /** Reads up to the current end of the Kafka topic. */
    void catchUp() {
        long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
        await("end " + end, Duration.ofSeconds(30), () -> consumer.position(partition) >= end);
    }

    boolean wasToldOfLoss() {
        return wasToldOfLoss;
    }

    void poll(Duration wait) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(wait)) {
            if (Keys.isPossibleLoss(record)) {
                wasToldOfLoss = true;
            } else if (!Keys.isProbe(record.key())) {
                log.take(record.key(), record.value());
            }
        }
    }

    @Override
    public void close() {
        consumer.close();
    }
}
