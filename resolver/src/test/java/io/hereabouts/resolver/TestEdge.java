package io.hereabouts.resolver;

import static org.awaitility.Awaitility.await;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Acts as an edge toward the resolver: it writes interests and reads the answers. It also has helpers that inspect
 * Kafka topics.
 */
public final class TestEdge implements AutoCloseable {

    static final int INTEREST_PARTITIONS = 12;

    private static final AtomicLong REQUEST_IDS = new AtomicLong(1);

    final EdgeId id;
    final Map<Long, Resolved> answers = new ConcurrentHashMap<>();
    /** The latest status that the resolver has sent for each neighborhood. */
    final Map<NeighborhoodId, NeighborhoodStatus> statuses = new ConcurrentHashMap<>();

    /** The interests that this edge has joined and not left, with their descriptors. */
    final Map<Interest, NeighborhoodDescriptor> held = new ConcurrentHashMap<>();

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final KafkaProducer<byte[], byte[]> producer;
    private final Thread reader;
    private volatile boolean closing;

    TestEdge(KafkaConnection kafka, TopicCatalogue topics, String name) {
        this.kafka = kafka;
        this.topics = topics;
        this.id = EdgeId.of(name);
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(List.of(topics.deliveriesOf(id)));
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
        this.producer = new KafkaProducer<>(kafka.producer("edge-" + name));
        this.reader = new Thread(this::read, "edge-" + name);
        reader.start();
    }

    /** Requests an interest in the neighborhood, and returns the request id, which identifies the answer. */
    long join(NeighborhoodDescriptor descriptor, String topicFilter) {
        Interest interest = TestCity.interest(descriptor, topicFilter, id);
        held.put(interest, descriptor);
        return send(interest, descriptor.canonicalText());
    }

    /** Requests an interest with arbitrary text as its descriptor, and returns the request id. */
    long send(Interest interest, String descriptor) {
        long requestId = REQUEST_IDS.getAndIncrement();
        write(interest, Framing.encode(new InterestRequest(descriptor, requestId)));
        return requestId;
    }

    void flush() {
        producer.flush();
    }

    void leave(Interest interest) {
        held.remove(interest);
        write(interest, null);
    }

    /** Waits up to 60 s for the answer to a request, and returns it. */
    Resolved answer(long requestId) {
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(5))
                .until(() -> answers.containsKey(requestId));
        return Objects.requireNonNull(answers.get(requestId));
    }

    private void write(Interest interest, byte @Nullable [] value) {
        int partition = Partitions.partitionOf(interest.neighborhood(), INTEREST_PARTITIONS);
        var _ = producer.send(new ProducerRecord<>(topics.interests(), partition, Keys.interest(interest), value));
    }

    private void read() {
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(kafka.consumer("edge-reader-" + id))) {
            TopicPartition partition = new TopicPartition(topics.deliveries(id), 0);
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            while (!closing) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(50))) {
                    if (Keys.isProbe(record.key())) {
                        continue;
                    }
                    if (Framing.decode(record.value()) instanceof NeighborhoodStatus status) {
                        statuses.put(NeighborhoodId.of(status.getNeighborhood()), status);
                        continue;
                    }
                    Resolved resolved = Framing.decode(record.value(), Resolved.class);
                    answers.put(resolved.getRequestId(), resolved);
                }
            }
        } catch (UndecodableException | KafkaException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns all current records of a Kafka topic, in order within each partition. */
    public static List<ConsumerRecord<byte[], byte[]>> dump(KafkaConnection kafka, String topic, int partitions) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        try (TopicReader reader = TopicReader.openUnfiltered(kafka.consumer("dump"))) {
            reader.assign(IntStream.range(0, partitions)
                            .mapToObj(p -> new TopicPartition(topic, p))
                            .toList())
                    .readToEnd(records::add);
        }
        return records;
    }

    /** Returns the expected content of {@code filters}, by resolving the interests of these edges from scratch. */
    static Map<String, Set<String>> expected(WorldModel world, int partitions, TestEdge... edges) {
        TreeMap<String, Set<String>> expected = new TreeMap<>();
        for (TestEdge edge : edges) {
            edge.held.forEach((interest, descriptor) ->
                    FiltersView.expect(expected, interest, shares(world, partitions, interest, descriptor)));
        }
        return expected;
    }

    static Map<Integer, Set<String>> shares(
            WorldModel world, int partitions, Interest interest, NeighborhoodDescriptor descriptor) {
        Map<Integer, Set<String>> shares = new HashMap<>();
        try {
            for (EntityId entity :
                    world.resolve(descriptor, UnknownReferences.LEAVE_OUT).selected()) {
                shares.computeIfAbsent(Partitions.partitionOf(entity, partitions), p -> new TreeSet<>())
                        .add(entity.value());
            }
        } catch (UnresolvableException | WorldUnavailableException e) {
            throw new AssertionError(interest.toString(), e);
        }
        return shares;
    }

    @Override
    public void close() {
        closing = true;
        try {
            reader.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        producer.close(Duration.ofSeconds(5));
    }
}
