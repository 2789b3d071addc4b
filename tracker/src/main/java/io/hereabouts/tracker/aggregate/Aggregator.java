package io.hereabouts.tracker.aggregate;

import io.hereabouts.runtime.kafka.Changelogs;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.PrivateFiles;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.tracker.store.AbandonedTransactions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.Stores;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Kafka Streams application that turns contributions into results, which it writes to the Kafka topic
 * {@code events}. It is separate from the application that tracks entities, because its input does not change in a
 * partition expansion, and because a system that has never had an aggregate need not run it. Only one thread at a time
 * may call {@link #reconcile} and {@link #close}; the other methods are thread-safe.
 */
public final class Aggregator implements HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Aggregator.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final UserPropertyNames names;
    private final Properties settings = new Properties();
    private final Supplier<Aggregates> aggregates;
    private @Nullable KafkaStreams streams;
    private volatile @Nullable String problem;

    /** Whether Kafka is known to have no results that would have to be cleared. */
    private boolean hasNoStoredResults;

    /** @param trackerSettings the Kafka Streams properties of the tracker, on which those of this application build */
    public Aggregator(
            KafkaConnection kafka,
            TopicCatalogue topics,
            UserPropertyNames names,
            Properties trackerSettings,
            Supplier<Aggregates> aggregates) {
        this.kafka = kafka;
        this.topics = topics;
        this.names = names;
        this.aggregates = aggregates;
        settings.putAll(trackerSettings);
        settings.put(StreamsConfig.APPLICATION_ID_CONFIG, topics.aggregatorGroup());
        settings.put(StreamsConfig.NUM_STANDBY_REPLICAS_CONFIG, 0);
        settings.put(StreamsConfig.POLL_MS_CONFIG, 100);
        // The table is restored from the Kafka topic contributions itself, and needs no changelog.
        settings.put(StreamsConfig.TOPOLOGY_OPTIMIZATION_CONFIG, StreamsConfig.REUSE_KTABLE_SOURCE_TOPICS);
    }

    /** Builds the topology. The results are in memory, because the rules limit their number. */
    Topology topology(int partitions, KeyValueBytesStoreSupplier contributions) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.addStateStore(Stores.timestampedKeyValueStoreBuilder(
                Stores.inMemoryKeyValueStore(ResultProcessor.RESULTS), Serdes.String(), Serdes.String()));
        builder.table(
                        topics.contributions(),
                        Consumed.with(Serdes.String(), Serdes.ByteArray()),
                        Materialized.<String, byte[]>as(contributions).withCachingDisabled())
                .toStream()
                .process(
                        () -> new ResultProcessor(aggregates, partitions, names),
                        ResultProcessor.CONTRIBUTIONS,
                        ResultProcessor.RESULTS)
                .to(topics.events(), Produced.with(Serdes.String(), Serdes.ByteArray()));
        return builder.build(settings);
    }

    /** Starts the application if it is needed, and again after a failure. The caller repeats this periodically. */
    public void reconcile() throws InterruptedException {
        if (streams != null && streams.state() == KafkaStreams.State.ERROR) {
            close();
        } else if (streams == null
                && !(hasNoStoredResults && aggregates.get().resolved().isEmpty())) {
            try {
                start();
            } catch (ExecutionException | KafkaException | IllegalStateException e) {
                onFailure(e);
                close();
            }
        } else if (problem != null && streams != null && streams.state() == KafkaStreams.State.RUNNING) {
            LOG.warn("The tracker computes aggregates again");
            problem = null;
        }
    }

    private void start() throws InterruptedException, ExecutionException {
        TopicSpec changelog = topics.aggregatorChangelog();
        int partitions;
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            hasNoStoredResults = aggregates.get().resolved().isEmpty() && !Changelogs.isUsed(kafka, changelog.name());
            if (hasNoStoredResults) {
                problem = null;
                return;
            }
            partitions = admin.partitionsOf(topics.contributions())
                    .orElseThrow(() -> new IllegalStateException("Kafka topic " + topics.contributions()
                            + " is missing; create it with 'hereabouts topics init'"));
            // Kafka Streams would create the changelog too, but gives up if a topic policy refuses its tuning.
            var _ = admin.create(List.of(new TopicSpec(changelog.name(), partitions, changelog.settings())));
        }
        // The contributions are on disk, because their number is that of the entities times their places.
        streams = new KafkaStreams(
                topology(partitions, Stores.persistentTimestampedKeyValueStore(ResultProcessor.CONTRIBUTIONS)),
                settings);
        // They are restored at each start, so that neither a damaged file nor a truncated Kafka topic needs care.
        streams.cleanUp();
        PrivateFiles.restrict(Path.of(settings.getProperty(StreamsConfig.STATE_DIR_CONFIG)));
        streams.setStateListener(new AbandonedTransactions(kafka, topics.aggregatorGroup()));
        streams.setUncaughtExceptionHandler(cause -> {
            onFailure(cause);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
    }

    private void onFailure(Throwable cause) {
        if (problem == null) {
            LOG.error("The tracker cannot compute aggregates, and continues when the cause is gone", cause);
        }
        problem = "cannot compute aggregates: " + cause;
    }

    @Override
    public Optional<String> dead() {
        return Optional.empty();
    }

    @Override
    public List<String> notReady() {
        return Stream.ofNullable(problem).toList();
    }

    @Override
    public void close() {
        if (streams != null) {
            streams.close(CloseOptions.timeout(CLOSE_TIMEOUT)
                    .withGroupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
            streams = null;
        }
    }
}
