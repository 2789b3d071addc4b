package io.hereabouts.runtime.kafka;

import static java.util.Objects.requireNonNull;

import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the Kafka topics of Hereabouts, and checks their partitions and configuration. Not thread-safe.
 *
 * <p>Before a new Kafka topic is used, this class writes a <i>probe</i> to each partition and waits for the
 * acknowledgement. A probe is a record with a reserved key, which readers skip. Without it, the first idempotent writes
 * to a new Kafka topic can be lost (KAFKA-15591).
 */
public final class TopicAdmin implements AutoCloseable {

    /** The maximum time to wait until a new Kafka topic has acknowledged its probe records. */
    static final Duration PROBE_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration PROBE_BACKOFF = Duration.ofMillis(50);

    /** A {@code max.message.bytes} that suffices for {@code generations}, but that releases before 5.0.0 refuse. */
    public static final String LOCK_OUT_BYTES = "500000";

    private static final Logger LOG = LoggerFactory.getLogger(TopicAdmin.class);

    private final KafkaConnection kafka;
    private final TopicCatalogue catalogue;
    private final Consumer<String> warnings;
    private final Admin admin;

    /** The settings that this instance has changed, by Kafka topic. Brokers report a change only after a delay. */
    private final Map<String, Map<String, String>> altered = new HashMap<>();

    /** Creates an instance that logs its warnings. */
    public TopicAdmin(KafkaConnection kafka, TopicCatalogue catalogue) {
        this(kafka, catalogue, LOG::warn);
    }

    /**
     * Creates an instance that passes its warnings to the caller.
     *
     * @param warnings receives a line for each setting that Kafka refuses or that differs, if no data is endangered
     */
    public TopicAdmin(KafkaConnection kafka, TopicCatalogue catalogue, Consumer<String> warnings) {
        this.kafka = kafka;
        this.warnings = warnings;
        this.catalogue = catalogue;
        this.admin = Admin.create(kafka.base("hereabouts-topics"));
    }

    /**
     * Returns the names of the Kafka topics in the current generation, which is read from Kafka. If the Kafka topics
     * have not been created yet, returns the names as configured in the settings.
     */
    public TopicCatalogue currentCatalogue() throws InterruptedException, ExecutionException, TimeoutException {
        return partitionsOf(catalogue.generations()).isEmpty()
                ? catalogue
                : catalogue.at(
                        GenerationsTopic.read(kafka, catalogue, PROBE_TIMEOUT).current());
    }

    /** Returns the names like {@link #currentCatalogue}, but in the {@link #trackedGeneration}. */
    public TopicCatalogue trackedCatalogue() throws InterruptedException, ExecutionException, TimeoutException {
        return trackedGeneration(admin, currentCatalogue());
    }

    /**
     * Creates the Kafka topics that do not exist, and writes a probe record to each new partition to prove that it
     * accepts writes. Partitions of existing Kafka topics that were never written to get a probe too, because another
     * tool may have created them. If all Kafka topics exist, the right to create topics is not needed.
     *
     * <p>New Kafka topics get the settings for {@linkplain TopicCatalogue#durability durability}. Such a setting, or
     * {@linkplain TopicSpec#tuning tuning}, is left out with a warning if Kafka refuses it.
     *
     * @return the names of the Kafka topics that were created
     * @throws TopicRefusedException if Kafka refuses a missing Kafka topic, in which case none is created, or a probe
     */
    public List<String> create(Collection<TopicSpec> topics) throws InterruptedException, ExecutionException {
        short replication = replicationOfNewTopics(admin, catalogue);
        Map<String, String> durability = DurableTopics.ofNewTopic(admin, catalogue, replication);
        List<TopicSpec> durable =
                topics.stream().map(topic -> topic.plus(durability)).toList();
        List<String> created = new TopicCreation(admin, replication, warnings).run(durable);
        List<TopicPartition> toProbe = new ArrayList<>();
        for (TopicSpec topic : topics) {
            toProbe.addAll(
                    created.contains(topic.name())
                            ? partitions(topic.name(), topic.partitions())
                            : neverWritten(topic.name()));
        }
        probe(toProbe, created);
        return created;
    }

    /**
     * Applies {@code topics.retention} to existing Kafka topics, together with the specified segment limits, because
     * Kafka frees disk space only in whole segments. Also lowers {@code max.compaction.lag.ms} to the specified value,
     * but never raises it. Warns of a shortened retention, and of each change that Kafka refuses.
     *
     * @param mayShorten whether the retention may be shortened, which deletes records
     */
    public void applyRetention(Collection<TopicSpec> topics, boolean mayShorten)
            throws InterruptedException, ExecutionException {
        for (TopicSpec topic : topics) {
            Map<String, String> actual = settingsOf(admin, topic.name());
            for (String key : List.of(
                    TopicConfig.RETENTION_MS_CONFIG,
                    TopicConfig.SEGMENT_MS_CONFIG,
                    TopicConfig.SEGMENT_BYTES_CONFIG,
                    TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG)) {
                String wanted = topic.settings().get(key);
                String found = actual.get(key);
                if (wanted == null || found == null || wanted.equals(found)) {
                    continue;
                }
                boolean isLowered = Long.parseLong(found) < 0 || Long.parseLong(wanted) < Long.parseLong(found);
                if (!isLowered && key.equals(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG)) {
                    continue;
                }
                boolean shortens = isLowered && key.equals(TopicConfig.RETENTION_MS_CONFIG);
                if (!shortens) {
                    alter(topic.name(), key, wanted, warnings);
                } else if (mayShorten && alter(topic.name(), key, wanted, warnings)) {
                    warnings.accept(topic.name() + ": shortened retention.ms from " + found + " to " + wanted
                            + " because of topics.retention; Kafka deletes older messages");
                }
            }
        }
    }

    /**
     * Makes the edges and the {@code topics init} of releases before 5.0.0, which read no stamp, fail their check of
     * the Kafka topics. Does nothing if Kafka refuses the setting.
     */
    public void lockOutEarlierReleases() throws InterruptedException, ExecutionException {
        alter(catalogue.generations(), TopicConfig.MAX_MESSAGE_BYTES_CONFIG, LOCK_OUT_BYTES, LOG::info);
    }

    /** Changes a setting, and returns whether Kafka has accepted the change. */
    private boolean alter(String topic, String key, String value, Consumer<String> refusals)
            throws InterruptedException, ExecutionException {
        var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        try {
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(change)))
                    .all()
                    .get();
            altered.computeIfAbsent(topic, first -> new HashMap<>()).put(key, value);
            LOG.info("Set {}={} on Kafka topic {}", key, value, topic);
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RetriableException) {
                throw e;
            }
            refusals.accept(topic + ": Kafka refuses " + key + "=" + value + ": "
                    + requireNonNull(e.getCause()).getMessage());
            return false;
        }
    }

    /**
     * Compares the Kafka topics with their specifications. Returns one error for each missing Kafka topic, wrong
     * partition count and setting that endangers data, or an empty list. Every other difference causes a warning.
     *
     * <p>The settings of a Kafka topic are read only if its specification has any, because reading them needs the ACL
     * DescribeConfigs.
     */
    public List<String> check(Collection<TopicSpec> topics) throws InterruptedException, ExecutionException {
        List<String> errors = new ArrayList<>();
        Map<String, List<String>> topicsByWarning = new LinkedHashMap<>();
        for (TopicSpec topic : topics) {
            Optional<TopicDescription> found = describe(admin, topic.name());
            if (found.isEmpty()) {
                errors.add(topic.name() + ": missing; create it with 'hereabouts topics init'");
                continue;
            }
            int partitions = found.get().partitions().size();
            if (partitions != topic.partitions()) {
                errors.add(topic.name() + ": " + catalogue.wrongPartitions(topic, partitions));
            }
            if (topic.settings().isEmpty()) {
                continue;
            }
            Map<String, String> actual = settingsOf(admin, topic.name());
            actual.putAll(altered.getOrDefault(topic.name(), Map.of()));
            if (topic.name().startsWith(catalogue.prefix() + "publications")
                    && (actual.remove(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, TopicCatalogue.CLOSED_BYTES)
                            // Releases before 5.0.0 closed a Kafka topic with this value.
                            || actual.remove(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, "0"))) {
                warnings.accept(topic.name() + ": closed for writes by a partition expansion that has not finished");
            }
            if (topic.name().equals(catalogue.generations())) {
                actual.remove(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, LOCK_OUT_BYTES);
            }
            TopicComparison comparison = TopicComparison.of(topic, actual);
            comparison.errors().forEach(error -> errors.add(topic.name() + ": " + error));
            List<String> differences = new ArrayList<>(comparison.warnings());
            tooFewReplicas(found.get(), actual)
                    .ifPresent(cause -> differences.add(cause + ", so older brokers reject every write; add replicas"));
            differences.forEach(warning -> topicsByWarning
                    .computeIfAbsent(warning, first -> new ArrayList<>())
                    .add(topic.name()));
        }
        topicsByWarning.forEach((warning, names) -> warnings.accept(String.join(", ", names) + ": " + warning));
        return errors;
    }

    /**
     * Checks the Kafka topics on behalf of a process that is starting. Unlike {@link #check}, it ignores tuning and the
     * retention time, and only warns if it is not authorized to read the settings.
     *
     * @throws IllegalStateException naming each Kafka topic that is missing, has the wrong number of partitions, or has
     *     a setting that endangers data
     */
    public void require(Collection<TopicSpec> topics) throws InterruptedException, ExecutionException {
        List<TopicSpec> required = new ArrayList<>();
        for (TopicSpec topic : topics) {
            Map<String, String> settings = topic.required();
            settings.remove(TopicConfig.RETENTION_MS_CONFIG);
            required.add(topic.with(settings));
        }
        List<String> errors;
        try {
            errors = check(required);
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof AuthorizationException)) {
                throw e;
            }
            errors = check(topics.stream().map(topic -> topic.with(Map.of())).toList());
            warnings.accept(topics.stream().map(TopicSpec::name).collect(Collectors.joining(", "))
                    + ": settings not checked: not authorized; allow DescribeConfigs");
        }
        if (!errors.isEmpty()) {
            throw new IllegalStateException(String.join("; ", errors) + "; see 'hereabouts topics check'");
        }
    }

    /**
     * Returns the specifications of all Kafka topics of a running system: those that must exist, and those changelogs
     * and topics for deliveries that do exist.
     */
    public List<TopicSpec> installed() throws InterruptedException, ExecutionException, TimeoutException {
        TopicCatalogue current = currentCatalogue();
        List<TopicSpec> topics = new ArrayList<>(current.fixed());
        for (String name : new TreeSet<>(admin.listTopics().names().get())) {
            current.changelogs().stream()
                    .filter(topic -> topic.name().equals(name))
                    .forEach(topics::add);
            current.edgeOf(name).map(current::deliveriesOf).ifPresent(topics::add);
        }
        return topics;
    }

    /**
     * Returns the replication factor for new Kafka topics. If the catalog has the factor 1, that is the factor of the
     * existing Kafka topics. An edge or a partition expansion would otherwise put acknowledged messages on a single
     * broker. Thread-safe.
     */
    public static short replicationOfNewTopics(Admin admin, TopicCatalogue topics)
            throws InterruptedException, ExecutionException {
        return topics.replicationFactor() > 1
                ? topics.replicationFactor()
                : existingReplication(admin, topics).orElse(topics.replicationFactor());
    }

    /**
     * Returns the replication factor that applies without {@code topics.replication}: that of the existing Kafka
     * topics, or else one replica on each broker, up to three. Thread-safe.
     */
    public static short defaultReplication(Admin admin, TopicCatalogue topics)
            throws InterruptedException, ExecutionException {
        Optional<Short> existing = existingReplication(admin, topics);
        return existing.isPresent()
                ? existing.get()
                : (short) Math.clamp(countBrokers(admin), 1, TopicCatalogue.DEFAULT_REPLICATION);
    }

    /** Returns the factor of {@code generations}, or empty if that Kafka topic is missing or the ACLs hide it. */
    private static Optional<Short> existingReplication(Admin admin, TopicCatalogue topics)
            throws InterruptedException, ExecutionException {
        try {
            return describe(admin, topics.generations()).map(topic -> (short) DurableTopics.replicasOf(topic));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof AuthorizationException) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Counts also the brokers that are down for the moment, except before Kafka 4.0, which cannot list them. */
    private static int countBrokers(Admin admin) throws InterruptedException, ExecutionException {
        try {
            return admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true))
                    .nodes()
                    .get()
                    .size();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof UnsupportedVersionException) {
                return admin.describeCluster().nodes().get().size();
            }
            throw e;
        }
    }

    /** Returns whether the ACLs allow the caller to create this Kafka topic. Changes nothing. Thread-safe. */
    public static boolean mayCreate(Admin admin, String topic) throws InterruptedException, ExecutionException {
        NewTopic trial = new NewTopic(topic, Optional.empty(), Optional.empty());
        try {
            admin.createTopics(List.of(trial), new CreateTopicsOptions().validateOnly(true))
                    .all()
                    .get();
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RetriableException) {
                throw e;
            }
            // Kafka checks the ACLs first, so any other refusal implies that they allow the creation.
            return !(e.getCause() instanceof AuthorizationException);
        }
    }

    /** Returns the settings of an existing Kafka topic, including the defaults, as a mutable map. Thread-safe. */
    public static Map<String, String> settingsOf(Admin admin, String topic)
            throws InterruptedException, ExecutionException {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        Config config = requireNonNull(
                admin.describeConfigs(List.of(resource)).all().get().get(resource));
        Map<String, String> settings = new HashMap<>();
        config.entries().stream()
                .filter(entry -> entry.value() != null)
                .forEach(entry -> settings.put(entry.name(), entry.value()));
        return settings;
    }

    /**
     * Returns the current {@code retention.ms} of a Kafka topic. An unlimited retention counts as the time since 1970.
     *
     * @param ifHidden the result if the caller lacks the ACL DescribeConfigs
     * @throws KafkaException if Kafka does not answer
     */
    public static Duration retentionOf(Admin admin, String topic, Duration ifHidden) throws InterruptedException {
        try {
            String found = settingsOf(admin, topic).get(TopicConfig.RETENTION_MS_CONFIG);
            long millis = found == null ? ifHidden.toMillis() : Long.parseLong(found);
            long sinceEpoch = System.currentTimeMillis();
            return Duration.ofMillis(millis < 0 ? sinceEpoch : Math.min(millis, sinceEpoch));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof AuthorizationException) {
                return ifHidden;
            }
            throw e.getCause() instanceof KafkaException cause ? cause : new KafkaException(e);
        }
    }

    public Optional<Integer> partitionsOf(String topic) throws InterruptedException, ExecutionException {
        return partitionsOf(admin, topic);
    }

    /**
     * Returns the number of partitions of a Kafka topic, or empty if the Kafka topic does not exist. This variant uses
     * the caller's admin client, and is thread-safe.
     */
    public static Optional<Integer> partitionsOf(Admin admin, String topic)
            throws InterruptedException, ExecutionException {
        return describe(admin, topic).map(d -> d.partitions().size());
    }

    /**
     * Returns the names of the Kafka topics in the earlier generations whose {@code publications} still exists, the
     * oldest first. A partition expansion closes that Kafka topic for writes, and leaves it for the history until its
     * retention ends. Thread-safe.
     */
    public static List<TopicCatalogue> olderGenerations(Admin admin, TopicCatalogue current)
            throws InterruptedException, ExecutionException {
        List<TopicCatalogue> older = new ArrayList<>();
        for (int number = 1; number < current.generation().number(); number++) {
            // The names of the Kafka topics do not depend on the partition count, so 1 serves as a placeholder.
            Optional<Integer> partitions =
                    partitionsOf(admin, current.at(new Generation(number, 1)).publications());
            if (partitions.isPresent()) {
                older.add(current.at(new Generation(number, partitions.get())));
            }
        }
        return older;
    }

    /**
     * Returns the names of the Kafka topics in the generation that has the trackers' state. A partition expansion
     * deletes the old {@code filters} when it has copied that state. Thread-safe.
     */
    public static TopicCatalogue trackedGeneration(Admin admin, TopicCatalogue current)
            throws InterruptedException, ExecutionException {
        for (TopicCatalogue older : olderGenerations(admin, current)) {
            if (describe(admin, older.filters()).isPresent()) {
                return older;
            }
        }
        return current;
    }

    private static Optional<TopicDescription> describe(Admin admin, String topic)
            throws InterruptedException, ExecutionException {
        try {
            return Optional.ofNullable(
                    admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof UnknownTopicOrPartitionException) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private List<TopicPartition> neverWritten(String topic) throws InterruptedException, ExecutionException {
        Map<TopicPartition, OffsetSpec> ends = partitions(
                        topic, partitionsOf(topic).orElse(0))
                .stream()
                .collect(Collectors.toMap(p -> p, p -> OffsetSpec.latest()));
        return admin.listOffsets(ends).all().get().entrySet().stream()
                .filter(end -> end.getValue().offset() == 0)
                .map(Map.Entry::getKey)
                .toList();
    }

    public static List<TopicPartition> partitions(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(p -> new TopicPartition(topic, p))
                .toList();
    }

    /**
     * Writes a probe to each partition.
     *
     * @param created the Kafka topics that the caller has just created
     */
    private void probe(Collection<TopicPartition> partitions, List<String> created)
            throws InterruptedException, ExecutionException {
        if (partitions.isEmpty()) {
            return;
        }
        Map<String, Object> settings = kafka.producer("hereabouts-probe");
        settings.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, (int) PROBE_TIMEOUT.toMillis());
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) PROBE_TIMEOUT.toMillis() / 2);
        // A broker rejects the probes until it has created all partitions. Kafka's backoff would grow to 1 s meanwhile.
        settings.put(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, PROBE_BACKOFF.toMillis());
        settings.put(ProducerConfig.RETRY_BACKOFF_MAX_MS_CONFIG, PROBE_BACKOFF.toMillis());
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            Map<TopicPartition, Future<RecordMetadata>> acks = new LinkedHashMap<>();
            for (TopicPartition partition : partitions) {
                acks.put(
                        partition,
                        producer.send(
                                new ProducerRecord<>(partition.topic(), partition.partition(), Keys.probe(), null)));
            }
            for (Map.Entry<TopicPartition, Future<RecordMetadata>> ack : acks.entrySet()) {
                try {
                    ack.getValue().get();
                } catch (ExecutionException e) {
                    producer.close(Duration.ZERO);
                    throw unwritable(ack.getKey().topic(), e, created);
                }
            }
        }
    }

    /**
     * Explains a failed probe. If too few replicas are the cause, also deletes the new Kafka topics, so that they can
     * be created again with more replicas. This is not refused beforehand, because newer brokers accept such writes.
     */
    private TopicRefusedException unwritable(String topic, ExecutionException failure, List<String> created)
            throws InterruptedException {
        String message = "Kafka topic " + topic + " accepts no writes: ";
        Optional<String> tooFew = Optional.empty();
        try {
            Optional<TopicDescription> found = describe(admin, topic);
            if (found.isPresent() && failure.getCause() instanceof RetriableException) {
                tooFew = tooFewReplicas(found.get(), settingsOf(admin, topic));
            }
            if (tooFew.isPresent() && created.contains(topic)) {
                admin.deleteTopics(created).all().get();
                return new TopicRefusedException(
                        message + tooFew.get() + "; raise topics.replication (the new topics were deleted again)");
            }
        } catch (ExecutionException e) {
            LOG.debug("Failed to examine or delete Kafka topic {}", topic, e);
        }
        return new TopicRefusedException(message
                + tooFew.map(cause -> cause + "; add replicas to the topic, and raise topics.replication")
                        .orElse(String.valueOf(failure.getCause())));
    }

    private static Optional<String> tooFewReplicas(TopicDescription topic, Map<String, String> settings) {
        int replicas = topic.partitions().get(0).replicas().size();
        int inSync = Integer.parseInt(settings.getOrDefault(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "1"));
        return inSync > replicas
                ? Optional.of("min.insync.replicas is " + inSync + ", but the replication factor is " + replicas)
                : Optional.empty();
    }

    @Override
    public void close() {
        admin.close(Duration.ofSeconds(5));
    }
}
