package io.hereabouts.router;

import io.hereabouts.runtime.kafka.SessionTimeout;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.processor.assignment.assignors.StickyTaskAssignor;

/** Builds the Kafka Streams configuration of a router. */
final class StreamsSettings {

    private StreamsSettings() {}

    static Properties of(RouterConfig config) {
        Map<String, Object> s = config.kafka().common();
        s.put(StreamsConfig.APPLICATION_ID_CONFIG, config.group());
        s.put(StreamsConfig.NUM_STREAM_THREADS_CONFIG, config.threads());
        s.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.ByteArraySerde.class);
        s.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.ByteArraySerde.class);
        s.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, config.commitInterval().toMillis());
        s.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
        s.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, "classic");

        // The order between filters and publications does not matter, so a task never waits for the other input.
        s.put(StreamsConfig.MAX_TASK_IDLE_MS_CONFIG, StreamsConfig.MAX_TASK_IDLE_MS_DISABLED);

        // The store has no changelog. The default assignor would therefore move tasks freely, and each move costs a
        // load of the partition. Standby tasks are disabled because they would become active without that load.
        s.put(StreamsConfig.TASK_ASSIGNOR_CLASS_CONFIG, StickyTaskAssignor.class.getName());
        s.put(StreamsConfig.NUM_STANDBY_REPLICAS_CONFIG, 0);

        // After a crash, the next owner of a partition routes the uncommitted publications again, and the edges discard
        // the duplicates. Transactions would only delay the deliveries.
        s.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.AT_LEAST_ONCE);

        SessionTimeout.consumerSettings(config.sessionTimeout()).forEach((key, value) -> consumer(s, key, value));
        consumer(s, ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 2_000);
        // The consumer returns all fetched records of one partition before those of the next. With a backlog, for
        // example after a failover, a partition waits for this many bytes of every other partition.
        consumer(s, ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, 256 << 10);
        consumer(s, ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");

        // Only one request is in flight, so deliveries form batches under load even without lingering.
        producer(s, ProducerConfig.LINGER_MS_CONFIG, 0);
        s.putIfAbsent(StreamsConfig.producerPrefix(ProducerConfig.BATCH_SIZE_CONFIG), 256 << 10);
        producer(s, ProducerConfig.ACKS_CONFIG, "all");
        // Without idempotence, a retry after a leader change can reorder deliveries, and edges would drop the overtaken
        // deliveries as duplicates.
        producer(s, ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
        producer(s, ProducerConfig.MAX_REQUEST_SIZE_CONFIG, TopicCatalogue.MAX_REQUEST_BYTES);

        Properties properties = new Properties();
        properties.putAll(s);
        return properties;
    }

    private static void consumer(Map<String, Object> settings, String key, Object value) {
        settings.put(StreamsConfig.mainConsumerPrefix(key), value);
    }

    private static void producer(Map<String, Object> settings, String key, Object value) {
        settings.put(StreamsConfig.producerPrefix(key), value);
    }
}
