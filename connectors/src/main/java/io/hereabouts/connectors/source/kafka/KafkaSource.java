package io.hereabouts.connectors.source.kafka;

import io.hereabouts.connectors.Connector;
import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.RegistryClient;
import io.hereabouts.connectors.UserCluster;
import io.hereabouts.connectors.source.KafkaPublications;
import io.hereabouts.runtime.kafka.ConsumerLag;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.SessionTimeout;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a user's Kafka topic as a member of a consumer group, and turns the records into publications. A
 * {@link BatchPublisher} writes each batch, and is called again until it succeeds. Only then are the offsets of the
 * batch committed, so every record is published at least once.
 */
final class KafkaSource implements Connector, TopicFollower.Task {

    private static final int MAX_PACED_BATCH = 1_000;
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(5);

    /** The lag in records from which the source is catching up, and so waits for routers and trackers. */
    private static final int CATCH_UP_LAG = 10_000;

    private final KafkaSourceConfig config;
    private final UserCluster cluster;
    private final String group;
    private final TopicReader reader;
    private final BatchPublisher publisher;
    private final Producer<byte[], byte[]> deadLetters;
    private final SourceProgress progress;
    private final SourcePartitions partitions;
    private final TopicFollower follower;
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private volatile boolean mayShareGroup;
    private long dueNanos = System.nanoTime();

    private KafkaSource(
            KafkaSourceConfig config,
            UserCluster cluster,
            String group,
            TopicReader reader,
            BatchPublisher publisher,
            Producer<byte[], byte[]> deadLetters) {
        this.config = config;
        this.cluster = cluster;
        this.group = group;
        this.reader = reader;
        this.publisher = publisher;
        this.deadLetters = deadLetters;
        this.progress = new SourceProgress(
                config.since(), offsets -> reader.consumer().commitSync(offsets, COMMIT_TIMEOUT), System.nanoTime());
        this.partitions = new SourcePartitions(reader.consumer(), config.since(), progress);
        // Sources that were given one id may differ, as they do while their mapping is changed one by one.
        this.mayShareGroup = !config.id().equals(KafkaSourceConfig.DEFAULT_ID);
        this.follower = new TopicFollower(reader, this);
    }

    static KafkaSource launch(
            KafkaSourceConfig config, StackSettings settings, TopicCatalogue topics, MeterRegistry metrics)
            throws ConnectorException, InvalidSettingsException, InterruptedException {
        if (config.registry() != null) {
            config.registry().check();
        }
        KafkaConnection kafka = Settings.kafka(settings);
        UserCluster cluster =
                UserCluster.of(config.topic(), kafka, topics, settings.kafka().startTimeout());
        try {
            config.topic().require(cluster.connection(), topics);
            return start(config, cluster, settings, topics, metrics);
        } catch (ConnectorException | InterruptedException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private static KafkaSource start(
            KafkaSourceConfig config,
            UserCluster cluster,
            StackSettings settings,
            TopicCatalogue topics,
            MeterRegistry metrics)
            throws InvalidSettingsException, InterruptedException {
        String topic = config.topic().name();
        String group = config.topic().cluster() == null ? topics.sourceGroups(topic) + config.id() : config.id();
        KafkaConnection connection = config.topic().cluster() == null
                ? SessionTimeout.forFailover(cluster.connection())
                : SessionTimeout.forFailover(cluster.connection(), "session.timeout.ms in the file of --cluster");
        Map<String, Object> consumer = connection.groupConsumer(OtherMappings.clientId(config.mapping()), group);
        if (config.rate() > 0) {
            consumer.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, Math.min(config.rate(), MAX_PACED_BATCH));
        }
        UserPropertyNames names =
                new UserPropertyNames(settings.mqtt().propertyPrefix().orElse(""));
        Producer<byte[], byte[]> deadLetters =
                new KafkaProducer<>(Settings.kafka(settings).producer("hereabouts-source-dead-letters"));
        BatchPublisher publisher = new BatchPublisher(
                new SourceRecords(config, names, cluster.naming()),
                new KafkaPublications(settings, topics)::open,
                deadLetters::send,
                topics.deadLetters(),
                metrics);
        TopicReader reader = TopicReader.openUnfiltered(consumer);
        KafkaSource source = new KafkaSource(config, cluster, group, reader, publisher, deadLetters);
        Gauge.builder(
                        "hereabouts.source.lag",
                        () -> ConsumerLag.of(reader.consumer().metrics(), topic))
                .register(metrics);
        reader.consumer().subscribe(List.of(topic), source.partitions);
        source.follower.start();
        return source;
    }

    @Override
    public void poll() throws InterruptedException {
        if (publisher.isIdle()) {
            TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
            if (checkGroup()) {
                partitions.position();
            }
            List<ConsumerRecord<byte[], byte[]>> batch = read();
            if (config.rate() > 0) {
                dueNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(batch.size()) / config.rate();
            }
            publisher.add(batch);
        }
        boolean isCatchingUp =
                ConsumerLag.of(reader.consumer().metrics(), config.topic().name()) > CATCH_UP_LAG;
        publisher.flush(isCatchingUp).forEach(progress::done);
        progress.commitIfDue(System.nanoTime());
    }

    /** Returns whether the source may read its partitions. Ends the source if its group has another mapping. */
    private boolean checkGroup() throws InterruptedException {
        if (!mayShareGroup && partitions.isAssigned() && !end.isDone()) {
            mayShareGroup = !OtherMappings.existIn(cluster.connection(), group, config.mapping());
            if (!mayShareGroup) {
                end.complete("A source with another mapping is in consumer group " + group + ", so each mapping would"
                        + " get only a part of the records; stop that source, or give this one its own --id");
            }
        }
        return mayShareGroup;
    }

    private List<ConsumerRecord<byte[], byte[]>> read() {
        try {
            return reader.poll();
        } catch (OffsetOutOfRangeException e) {
            reader.continueAfter(e);
            return List.of();
        }
    }

    @Override
    public void onStop(@Nullable Throwable cause) {
        try (publisher) {
            progress.commit();
        } finally {
            deadLetters.close(Duration.ZERO);
            follower.dead().ifPresent(end::complete);
        }
    }

    @Override
    public String summary() {
        return config.topic() + " as consumer group " + group;
    }

    @Override
    public List<Dependency> dependencies() {
        return Stream.concat(
                        Stream.ofNullable(config.registry()).map(RegistryClient::dependency), cluster.dependencies())
                .toList();
    }

    @Override
    public CompletionStage<String> end() {
        return end.minimalCompletionStage();
    }

    @Override
    public Optional<String> dead() {
        return Optional.ofNullable(end.getNow(null)).or(follower::dead);
    }

    @Override
    public List<String> notReady() {
        List<String> outage = follower.notReady();
        if (!outage.isEmpty()) {
            return outage;
        }
        return partitions.isAssigned() && mayShareGroup
                ? cluster.problem().stream().toList()
                : List.of("is joining consumer group " + group);
    }

    @Override
    public void close() {
        follower.close();
        cluster.close();
    }
}
