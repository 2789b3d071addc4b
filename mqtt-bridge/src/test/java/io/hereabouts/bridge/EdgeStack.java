package io.hereabouts.bridge;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.session.StoredClaim;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A fixture that starts edges and clients. The Kafka broker is usually shared with other tests, but each stack has its
 * own Kafka topics. Each test creates a stack of its own.
 */
public final class EdgeStack implements AutoCloseable {

    static {
        // Most conditions hold after a few milliseconds, but on a busy machine they can take many seconds.
        Awaitility.setDefaultPollInterval((polls, previous) -> Duration.ofMillis(Math.min(10L * polls, 100)));
        Awaitility.setDefaultTimeout(Duration.ofSeconds(30));
    }

    final KafkaConnection kafka;
    final TopicCatalogue topics;
    final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final Deque<Runnable> closers = new ArrayDeque<>();
    private final List<MqttTestClient> clients = new ArrayList<>();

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
        closers.push(broker::close);
        this.kafka = kafka;
        this.topics = new TopicCatalogue(broker.prefix(), 3, (short) 1, Duration.ofHours(1));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the stack's resolver and router, and starts them at the first call. */
    public ScriptedPipeline pipeline() {
        if (pipeline == null) {
            pipeline = new ScriptedPipeline(kafka, topics);
            closers.push(pipeline::close);
        }
        return pipeline;
    }

    Edge edge(String name) {
        return edge(name, b -> b);
    }

    public Edge edge(String name, UnaryOperator<EdgeConfig.Builder> with) {
        Edge edge = Edge.launch(
                with.apply(EdgeConfig.builder(EdgeId.of(name), kafka, topics)).build(), registry);
        closers.push(edge::close);
        return edge;
    }

    /** Configures an edge that waits for Kafka until the given timeout. */
    static EdgeConfig.Builder waitingForKafka(EdgeConfig.Builder builder, Duration publishTimeout) {
        return builder.set("edge.publish-timeout", publishTimeout)
                // Heartbeats are rare, so that only the test's packets reveal to the edge that Kafka is down.
                .heartbeat(Duration.ofMinutes(5));
    }

    MqttTestClient client(Edge edge, String id) {
        MqttTestClient client = MqttTestClient.connected(edge.port(), id);
        clients.add(client);
        return client;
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

    /** Returns the sum of the matching counters of all edges. */
    double count(String name, String... tags) {
        return registry.find(name).tags(tags).counters().stream()
                .mapToDouble(Counter::count)
                .sum();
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

    private List<String> sessionKeys(String part) {
        return table(topics.sessions()).keySet().stream()
                .filter(key -> key.contains("\0" + part))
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
        List<ConsumerRecord<byte[], byte[]>> all = new ArrayList<>();
        Map<String, Object> settings = kafka.consumer("test-reader");
        // The wait is short because closing a consumer waits for its pending fetch.
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 10);
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings)) {
            List<TopicPartition> partitions = consumer.partitionsFor(topic).stream()
                    .map(p -> new TopicPartition(topic, p.partition()))
                    .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(p -> consumer.position(p) < ends.getOrDefault(p, 0L))) {
                consumer.poll(Duration.ofMillis(100)).forEach(all::add);
            }
        }
        all.removeIf(r -> Keys.isProbe(r.key()));
        return all;
    }

    @Override
    public void close() {
        clients.forEach(MqttTestClient::close);
        while (!closers.isEmpty()) {
            closers.pop().run();
        }
    }
}
