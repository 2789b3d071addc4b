package io.hereabouts.tracker;

import static java.util.Objects.requireNonNull;

import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.tracker.message.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.streams.StreamsConfig;
import org.jspecify.annotations.Nullable;

/**
 * Counts and drops the publications that name no entity before Kafka Streams queues them, which halves their cost. The
 * last record that a poll returns for a partition always passes, because a task that processes no record commits no
 * offset. The class is public because the Kafka consumer instantiates it. Confined to a stream thread.
 */
public final class NoEntityFilter implements ConsumerInterceptor<byte[], byte[]> {

    private static final String METRICS = "hereabouts.tracker.metrics";

    private @Nullable TrackerMetrics metrics;

    /** Adds the filter after any interceptors that the user has configured, so that those still see every record. */
    static void addTo(Properties settings, TrackerMetrics metrics) {
        String key = ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG;
        String classes = Stream.of(StreamsConfig.mainConsumerPrefix(key), StreamsConfig.consumerPrefix(key), key)
                .map(settings::getProperty)
                .filter(Objects::nonNull)
                .findFirst()
                .filter(configured -> !configured.isBlank())
                .map(configured -> configured + ",")
                .orElse("");
        settings.put(StreamsConfig.mainConsumerPrefix(key), classes + NoEntityFilter.class.getName());
        settings.put(METRICS, metrics);
    }

    /** Returns whether a record of {@code publications} is a client's message without an entity. */
    private static boolean hasNoEntity(ConsumerRecord<byte[], byte[]> record) {
        byte[] key = record.key();
        return key != null
                && key.length > 0
                && record.value() != null
                && !Keys.isEntity(key)
                && !Keys.isForgetPrefix(key)
                && !Keys.isProbe(key);
    }

    @Override
    public void configure(Map<String, ?> settings) {
        metrics = (TrackerMetrics) settings.get(METRICS);
    }

    @Override
    public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> polled) {
        Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> passed = new HashMap<>();
        for (TopicPartition partition : polled.partitions()) {
            List<ConsumerRecord<byte[], byte[]>> all = polled.records(partition);
            List<ConsumerRecord<byte[], byte[]>> kept = new ArrayList<>();
            for (int index = 0; index < all.size(); index++) {
                ConsumerRecord<byte[], byte[]> record = all.get(index);
                if (index == all.size() - 1 || !hasNoEntity(record)) {
                    kept.add(record);
                }
            }
            passed.put(partition, kept);
            requireNonNull(metrics).publications(Outcome.NO_ENTITY, all.size() - kept.size());
        }
        return new ConsumerRecords<>(passed, polled.nextOffsets());
    }

    @Override
    public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

    @Override
    public void close() {}
}
