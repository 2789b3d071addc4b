package io.hereabouts.tracker;

import io.hereabouts.runtime.kafka.SessionTimeout;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.tracker.aggregate.ContributionKeys;
import io.hereabouts.tracker.store.SharedRocksDbMemory;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.AutoOffsetReset;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.StreamPartitioner;
import org.apache.kafka.streams.processor.TimestampExtractor;
import org.apache.kafka.streams.processor.api.ProcessorSupplier;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.Stores;

/**
 * The topology and the settings of the tracker's Kafka Streams application.
 *
 * <p>The state store, the events and the latest state are written in one transaction, so each event is decided once. No
 * transaction touches {@code publications}, because routers would deliver its aborted records. The
 * {@link EventForwarder} copies the committed events there.
 */
final class TrackerTopology {

    static final String STORE = TopicCatalogue.TRACKER_STORE;
    static final String EVENTS = "events";
    static final String STATE = "state";
    static final String CONTRIBUTIONS = "contributions";
    static final String DEAD_LETTERS = "dead-letters";

    private static final String PUBLICATIONS = "publications";
    private static final String TRACK = "track";
    private static final TimestampExtractor APPEND_TIME = (record, partitionTime) -> Math.max(0, record.timestamp());

    /**
     * Sends a request to erase by prefix to all partitions, and any other record to the partition of its key. After a
     * partition expansion, the events of one task can be in any partition.
     */
    @SuppressWarnings("removal") // Kafka 4.4 deprecates the only method of the interface that 4.2 has.
    private static final StreamPartitioner<byte[], byte[]> EVENT_PARTITIONS =
            (topic, key, value, partitions) -> Keys.isForgetPrefix(key)
                    ? Optional.of(IntStream.range(0, partitions).boxed().collect(Collectors.toSet()))
                    : Optional.empty();

    @SuppressWarnings("removal") // As above.
    private static final StreamPartitioner<byte[], byte[]> BY_PLACE = (topic, key, value, partitions) ->
            Optional.of(Set.of(ContributionKeys.partitionOf(new String(key, StandardCharsets.UTF_8), partitions)));

    private TrackerTopology() {}

    static Topology build(
            TopicCatalogue topics,
            KeyValueBytesStoreSupplier storage,
            ProcessorSupplier<byte[], byte[], byte[], byte[]> processor) {
        ByteArrayDeserializer in = new ByteArrayDeserializer();
        ByteArraySerializer out = new ByteArraySerializer();
        var store = Stores.keyValueStoreBuilder(storage, Serdes.String(), Serdes.ByteArray())
                .withLoggingEnabled(topics.trackerChangelog().settings());
        return new Topology()
                .addSource((AutoOffsetReset) null, PUBLICATIONS, APPEND_TIME, in, in, topics.publications())
                .addProcessor(TRACK, processor, PUBLICATIONS)
                .addStateStore(store, TRACK)
                .addSink(EVENTS, topics.events(), out, out, EVENT_PARTITIONS, TRACK)
                .addSink(STATE, topics.state(), out, out, TRACK)
                .addSink(CONTRIBUTIONS, topics.contributions(), out, out, BY_PLACE, TRACK)
                .addSink(DEAD_LETTERS, topics.deadLetters(), out, out, TRACK);
    }

    /**
     * Returns the Kafka Streams properties of the tracker.
     *
     * @param topics the Kafka topics of the generation to process
     */
    static Properties settings(TrackerConfig config, TopicCatalogue topics) {
        Properties s = new Properties();
        s.putAll(config.kafka().common());
        // Only the default client id contains the process id, by which AbandonedTransactions recognizes a member.
        s.remove(StreamsConfig.CLIENT_ID_CONFIG);
        s.put(StreamsConfig.APPLICATION_ID_CONFIG, topics.trackerGroup());
        s.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        s.put(StreamsConfig.NUM_STREAM_THREADS_CONFIG, config.threads());
        s.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, "classic");
        s.put(StreamsConfig.REPLICATION_FACTOR_CONFIG, (int) topics.replicationFactor());
        s.put(StreamsConfig.NUM_STANDBY_REPLICAS_CONFIG, 1);
        // A new tracker takes over its partitions at the first probing rebalance after it has restored their state.
        s.put(StreamsConfig.PROBING_REBALANCE_INTERVAL_MS_CONFIG, 60_000);
        s.put(StreamsConfig.STATE_DIR_CONFIG, config.stateDirectory().toString());
        s.put(StreamsConfig.ROCKSDB_CONFIG_SETTER_CLASS_CONFIG, SharedRocksDbMemory.class);
        s.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, Commits.IDLE_INTERVAL.toMillis());
        // Polls are short because a commit cannot begin until the current poll has returned.
        s.put(StreamsConfig.POLL_MS_CONFIG, 25);
        // A task has only one input, so it never has to wait for another.
        s.put(StreamsConfig.MAX_TASK_IDLE_MS_CONFIG, StreamsConfig.MAX_TASK_IDLE_MS_DISABLED);

        // With this policy, the consumer continues at the divergent offset after a log truncation. With a policy on the
        // source node, Kafka Streams would instead process the whole partition again.
        s.put(StreamsConfig.mainConsumerPrefix(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG), "earliest");
        SessionTimeout.consumerSettings(SessionTimeout.of(config.kafka()))
                .forEach((key, value) -> s.put(StreamsConfig.mainConsumerPrefix(key), value));
        // Before a task is restored, the consumer requests the changelog's offsets, and these requests wait behind a
        // fetch.
        s.put(StreamsConfig.restoreConsumerPrefix(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG), 100);

        // Nobody can read a record before its commit, and the commit sends all records that are still waiting.
        s.put(StreamsConfig.producerPrefix(ProducerConfig.LINGER_MS_CONFIG), Commits.REGULAR_INTERVAL.toMillis());
        // Retries are quick because Kafka rejects the first write of a transaction until it has completed the previous
        // transaction.
        s.put(StreamsConfig.producerPrefix(ProducerConfig.RETRY_BACKOFF_MS_CONFIG), 10);
        s.putIfAbsent(StreamsConfig.producerPrefix(ProducerConfig.BATCH_SIZE_CONFIG), 131_072);
        // With more requests in flight, the first batches to a new changelog can be reordered and lost (KAFKA-15591).
        s.put(StreamsConfig.producerPrefix(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION), 1);
        // A dead letter can be as large as the publication that it reports.
        s.put(StreamsConfig.producerPrefix(ProducerConfig.MAX_REQUEST_SIZE_CONFIG), TopicCatalogue.MAX_REQUEST_BYTES);
        return s;
    }
}
