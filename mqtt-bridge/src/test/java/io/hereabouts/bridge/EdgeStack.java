package io.hereabouts.bridge;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.KafkaRecords;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.stack.SharedStack;
import io.hereabouts.testkit.stack.TestStack;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A fixture that starts edges and clients. The Kafka broker is usually shared with other tests, but each stack has its
 * own Kafka topics. The tests of a class can use one stack through {@link #shared}.
 */
@SuppressWarnings("this-escape") // the constructor calls only a final method of TestStack
public class EdgeStack extends TestStack {

    /** The partition count of all Kafka topics that have more than one. Each partition takes time to create. */
    private static final int PARTITIONS = 3;

    static {
        // Most conditions hold after a few milliseconds, but on a busy machine they can take many seconds.
        Awaitility.setDefaultPollInterval((polls, previous) -> Duration.ofMillis(Math.min(10L * polls, 100)));
        Awaitility.setDefaultTimeout(Duration.ofSeconds(30));
    }

    final KafkaConnection kafka;
    final TopicCatalogue topics;
    private final Map<String, Edge> edges = new HashMap<>();

    private @Nullable ScriptedPipeline pipeline;

    public EdgeStack() {
        this(TestKafka.shared());
    }

    /** Creates a stack on the given Kafka broker. Closing the stack closes the broker. */
    EdgeStack(TestKafka broker) {
        this(broker, new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS));
    }

    /** Creates a stack that reaches the Kafka broker through the given connection, for example through a proxy. */
    EdgeStack(TestKafka broker, KafkaConnection kafka) {
        this(
                broker,
                kafka,
                new TopicCatalogue(
                        broker.prefix(),
                        Generation.first(PARTITIONS),
                        PARTITIONS,
                        PARTITIONS,
                        (short) 1,
                        /* sync= */ true,
                        Duration.ofHours(1)));
    }

    private EdgeStack(TestKafka broker, KafkaConnection kafka, TopicCatalogue topics) {
        super(broker.bootstrapServers(), topics.retained());
        add(broker);
        this.kafka = kafka;
        this.topics = topics;
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        } catch (Exception e) {
            close();
            throw new IllegalStateException(e);
        }
    }

    /** Returns a stack for all tests of a class, with a {@link #pipeline} and the edges that {@code setUp} starts. */
    static SharedStack<EdgeStack> shared(Consumer<EdgeStack> setUp) {
        return SharedStack.of(directory -> {
            EdgeStack stack = new EdgeStack();
            try {
                stack.pipeline();
                setUp.accept(stack);
                return stack;
            } catch (RuntimeException e) {
                stack.close();
                throw e;
            }
        });
    }

    /** Returns the stack's resolver and router, and starts them at the first call. */
    public ScriptedPipeline pipeline() {
        if (pipeline == null) {
            pipeline = add(new ScriptedPipeline(kafka, topics));
        }
        return pipeline;
    }

    Edge edge(String name) {
        return edge(name, b -> b);
    }

    public Edge edge(String name, UnaryOperator<EdgeConfig.Builder> with) {
        Edge edge = add(Edge.launch(
                with.apply(EdgeConfig.builder(EdgeId.of(name), kafka, topics)).build(), meters));
        edges.put(name, edge);
        return edge;
    }

    /** Returns the edge that was last started with this id. */
    Edge startedEdge(String id) {
        return Objects.requireNonNull(edges.get(id), () -> "no edge " + id + " was started");
    }

    /** Configures an edge that waits for Kafka until the given timeout. */
    static EdgeConfig.Builder waitingForKafka(EdgeConfig.Builder builder, Duration publishTimeout) {
        return builder.set("edge.publish-timeout", publishTimeout)
                // Heartbeats are rare, so that only the test's packets reveal to the edge that Kafka is down.
                .heartbeat(Duration.ofMinutes(5));
    }

    /** Connects a client with the {@linkplain #name name} as its id, until the end of the test. */
    MqttTestClient client(Edge edge, String name) {
        return client(edge.port(), name);
    }

    /** Returns a descriptor with one stage that selects detectors by the given reference. */
    static String descriptor(String reference) {
        return "{\"stages\":[{\"references\":[\"" + reference + "\"],\"categories\":[\"detector\"]}]}";
    }

    static NeighborhoodId neighborhood(String descriptor) {
        try {
            return new DescriptorParser(DescriptorLimits.DEFAULT)
                    .parse(descriptor)
                    .id();
        } catch (InvalidDescriptorException e) {
            throw new IllegalArgumentException(e);
        }
    }

    /** Returns the last value of each key of a compacted Kafka topic, in hexadecimal. Deleted keys are omitted. */
    Map<String, String> table(String topic) {
        Map<String, String> table = new TreeMap<>();
        for (ConsumerRecord<byte[], byte[]> record : records(topic)) {
            String key = new String(record.key(), StandardCharsets.UTF_8);
            if (record.value() == null) {
                table.remove(key);
            } else {
                table.put(key, java.util.HexFormat.of().formatHex(record.value()));
            }
        }
        return table;
    }

    /** Returns the keys of the subscriptions that are stored in the Kafka topic {@code sessions}. */
    List<String> subscriptions() {
        return sessionKeys(SessionKey.SUBSCRIPTION_PREFIX);
    }

    /** Returns the keys of the wills that are stored in the Kafka topic {@code sessions}. */
    List<String> wills() {
        return sessionKeys(SessionKey.WILL_PREFIX);
    }

    private List<String> sessionKeys(String... parts) {
        return table(topics.sessions()).keySet().stream()
                .filter(key -> Stream.of(parts).anyMatch(part -> key.contains("\0" + part)))
                .toList();
    }

    /** Returns the ids of the edges that have a session claim for the client id, in the order of their claims. */
    List<String> claims(String client) {
        StoredSessions registry = new StoredSessions();
        records(topics.sessions()).forEach(registry::apply);
        return registry.records(client).stream().map(StoredClaim::edge).toList();
    }

    /** Writes a record directly to a Kafka topic and waits for the acknowledgement. A null value deletes the key. */
    void write(String topic, int partition, byte[] key, byte @Nullable [] value) {
        writeTogether(List.of(new ProducerRecord<>(topic, partition, key, value)));
    }

    /** Writes small records of one partition in one batch, so that a reader gets all of them or none. */
    void writeTogether(List<ProducerRecord<byte[], byte[]>> records) {
        Map<String, Object> settings = kafka.producer("test");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 60_000);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            var results = records.stream().map(producer::send).toList();
            producer.flush();
            for (var result : results) {
                result.get();
            }
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns all records of a Kafka topic except probe records. */
    List<ConsumerRecord<byte[], byte[]>> records(String topic) {
        return KafkaRecords.readAll(kafka.bootstrapServers(), topic).stream()
                .filter(record -> !Keys.isProbe(record.key()))
                .toList();
    }

    /**
     * Adds the subscriptions and wills in Kafka, the interests of clients, and records that the pipeline could still
     * route to the subscribers of the next test.
     */
    @Override
    protected List<String> leftovers() {
        List<String> leftovers = super.leftovers();
        if (pipeline != null) {
            pipeline.interests().stream()
                    .filter(interest -> !interest.topicFilter().value().equals("$hereabouts/access"))
                    .forEach(interest -> leftovers.add("the interest " + interest));
        }
        // This method is polled, so Kafka is asked only after the cheap checks have passed.
        if (leftovers.isEmpty()) {
            leftovers.addAll(sessionKeys(SessionKey.SUBSCRIPTION_PREFIX, SessionKey.WILL_PREFIX));
            if (pipeline != null && !pipeline.hasCaughtUp()) {
                leftovers.add("records that the pipeline has not processed");
            }
        }
        return leftovers;
    }
}
