package io.hereabouts.schemas.kafka;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Reads partitions as they are now, from their beginning to their end. Leaves out probes and records without key. Throws
 * Kafka's {@link TimeoutException} if no record comes for half a minute. No state.
 */
public final class PartitionReader {

    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int SHORT_WAIT_MILLIS = 10;

    private PartitionReader() {}

    /** All partitions of a Kafka topic. */
    public static void readAll(KafkaConnection kafka, String topic, Consumer<ConsumerRecord<byte[], byte[]>> each) {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(kafka)) {
            read(
                    consumer,
                    consumer.partitionsFor(topic).stream()
                            .map(p -> new TopicPartition(topic, p.partition()))
                            .toList(),
                    each);
        }
    }

    /** One partition. */
    public static void read(
            KafkaConnection kafka, TopicPartition partition, Consumer<ConsumerRecord<byte[], byte[]>> each) {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(kafka)) {
            read(consumer, List.of(partition), each);
        }
    }

    private static void read(
            KafkaConsumer<byte[], byte[]> consumer,
            List<TopicPartition> partitions,
            Consumer<ConsumerRecord<byte[], byte[]>> each) {
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
        Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
        long heard = System.nanoTime();
        while (partitions.stream().anyMatch(p -> consumer.position(p) < ends.getOrDefault(p, 0L))) {
            if (System.nanoTime() - heard > PATIENCE.toNanos()) {
                throw new TimeoutException("nothing comes from " + partitions);
            }
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                heard = System.nanoTime();
                if (record.key() != null && !Keys.isProbe(record.key())) {
                    each.accept(record);
                }
            }
        }
    }

    private static KafkaConsumer<byte[], byte[]> consumer(KafkaConnection kafka) {
        Map<String, Object> settings = kafka.committedConsumer("hereabouts-reader");
        // closing a consumer waits for the fetch that is under way, so that must be short
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, SHORT_WAIT_MILLIS);
        return new KafkaConsumer<>(settings);
    }
}
