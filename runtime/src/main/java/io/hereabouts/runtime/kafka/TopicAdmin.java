package io.hereabouts.runtime.kafka;

import static java.util.Objects.requireNonNull;

import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Creates and checks our Kafka topics. Each new topic gets an acknowledged probe in each partition before anyone uses
 * it: without that the first idempotent writes to a new topic can be lost (KAFKA-15591). Not thread-safe.
 */
public final class TopicAdmin implements AutoCloseable {

    /** How long a new topic may take to acknowledge its probes. */
    static final Duration PROBE_TIMEOUT = Duration.ofSeconds(30);

    private final KafkaConnection kafka;
    private final TopicCatalogue catalogue;
    private final Admin admin;

    public TopicAdmin(KafkaConnection kafka, TopicCatalogue catalogue) {
        this.kafka = kafka;
        this.catalogue = catalogue;
        this.admin = Admin.create(kafka.base("hereabouts-topics"));
    }

    /** The catalogue in the generation that Kafka has now; as the settings have it where there are no topics yet. */
    public TopicCatalogue currentCatalogue() throws InterruptedException, ExecutionException, TimeoutException {
        return partitionsOf(catalogue.generations()).isEmpty()
                ? catalogue
                : catalogue.at(
                        GenerationsTopic.read(kafka, catalogue, PROBE_TIMEOUT).current());
    }

    /**
     * Creates the topics that do not exist, and proves by a probe that partitions take writes. Existing topics get
     * probes, too, in partitions that nobody has written to: whoever created the topic may have died before doing it.
     *
     * @return the names of the topics it created
     */
    public List<String> create(Collection<TopicSpec> topics) throws InterruptedException, ExecutionException {
        Map<String, KafkaFuture<Void>> results = admin.createTopics(topics.stream()
                        .map(topic -> new NewTopic(topic.name(), topic.partitions(), catalogue.replicationFactor())
                                .configs(topic.settings()))
                        .toList())
                .values();
        List<String> created = new ArrayList<>();
        List<TopicPartition> toProbe = new ArrayList<>();
        for (TopicSpec topic : topics) {
            try {
                requireNonNull(results.get(topic.name())).get();
                created.add(topic.name());
                toProbe.addAll(partitions(topic.name(), topic.partitions()));
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof TopicExistsException)) {
                    throw e;
                }
                toProbe.addAll(neverWritten(topic.name()));
            }
        }
        probe(toProbe);
        return created;
    }

    /** What is wrong with the topics, a line each; empty if nothing is. */
    public List<String> check(Collection<TopicSpec> topics) throws InterruptedException, ExecutionException {
        List<String> problems = new ArrayList<>();
        for (TopicSpec topic : topics) {
            Optional<TopicDescription> found = describe(admin, topic.name());
            if (found.isEmpty()) {
                problems.add(topic.name() + ": missing; create it with 'hereabouts topics init'");
                continue;
            }
            int partitions = found.get().partitions().size();
            if (partitions != topic.partitions()) {
                problems.add(topic.name() + ": " + catalogue.wrongPartitions(topic, partitions));
            }
            ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
            Config actual = admin.describeConfigs(List.of(resource)).all().get().get(resource);
            for (Map.Entry<String, String> wanted : new TreeMap<>(topic.settings()).entrySet()) {
                ConfigEntry entry = actual == null ? null : actual.get(wanted.getKey());
                String value = entry == null ? null : entry.value();
                if (!wanted.getValue().equals(value)) {
                    problems.add(
                            topic.name() + ": " + wanted.getKey() + " is " + value + ", expected " + wanted.getValue());
                }
            }
        }
        return problems;
    }

    /** How many partitions the topic has; empty if it does not exist. */
    public Optional<Integer> partitionsOf(String topic) throws InterruptedException, ExecutionException {
        return partitionsOf(admin, topic);
    }

    /** As {@link #partitionsOf(String)}, for a caller that has an admin client. Thread-safe. */
    public static Optional<Integer> partitionsOf(Admin admin, String topic)
            throws InterruptedException, ExecutionException {
        return describe(admin, topic).map(d -> d.partitions().size());
    }

    /**
     * Returns the oldest generation whose publications still exist. That is the current generation, except at the end
     * of a partition expansion. Thread-safe.
     */
    public static TopicCatalogue oldestGeneration(Admin admin, TopicCatalogue current)
            throws InterruptedException, ExecutionException {
        for (int number = 1; number < current.generation().number(); number++) {
            // The names of a generation do not depend on its number of partitions.
            Optional<Integer> partitions =
                    partitionsOf(admin, current.at(new Generation(number, 1)).publications());
            if (partitions.isPresent()) {
                return current.at(new Generation(number, partitions.get()));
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

    static List<TopicPartition> partitions(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(p -> new TopicPartition(topic, p))
                .toList();
    }

    private void probe(Collection<TopicPartition> partitions) throws InterruptedException, ExecutionException {
        if (partitions.isEmpty()) {
            return;
        }
        Map<String, Object> settings = kafka.producer("hereabouts-probe");
        settings.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, (int) PROBE_TIMEOUT.toMillis());
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) PROBE_TIMEOUT.toMillis() / 2);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            List<Future<RecordMetadata>> acks = new ArrayList<>();
            for (TopicPartition partition : partitions) {
                acks.add(producer.send(
                        new ProducerRecord<>(partition.topic(), partition.partition(), Keys.probe(), null)));
            }
            for (Future<RecordMetadata> ack : acks) {
                ack.get();
            }
        }
    }

    @Override
    public void close() {
        admin.close(Duration.ofSeconds(5));
    }
}
