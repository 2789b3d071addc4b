package io.hereabouts.bridge;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.FilterInterest;
import io.hereabouts.schemas.avro.FilterPosition;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.Receipt;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.DeliveryBytes;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.PublicationBytes;
import io.hereabouts.schemas.record.SliceIds;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;

/**
 * Replaces resolver and router in tests of an edge, on a real Kafka broker. It reads interests and publications, and
 * writes {@code filters}, {@code Resolved}, {@code Applied} and deliveries. The test defines the members of
 * neighborhoods, and which requests are ignored or refused.
 */
public final class ScriptedPipeline implements AutoCloseable {

    /** The reason code and reason with which a request is refused. */
    record Refusal(int reasonCode, String reason) {}

    final Set<NeighborhoodId> silentFor = ConcurrentHashMap.newKeySet();
    final Map<NeighborhoodId, Refusal> refusals = new ConcurrentHashMap<>();
    final List<Interest> requests = new CopyOnWriteArrayList<>();
    volatile boolean sendApplied = true;
    volatile boolean route = true;
    volatile long owner;

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final KafkaProducer<byte[], byte[]> producer;
    private final Map<NeighborhoodId, Set<String>> world = new ConcurrentHashMap<>();
    private final Map<Interest, InterestRequest> interests = new ConcurrentHashMap<>();
    private final Map<TopicPartition, Long> processedOffsets = new ConcurrentHashMap<>();
    private final Thread thread = new Thread(this::run, "scripted-pipeline");

    private long version;
    private volatile boolean closed;

    ScriptedPipeline(KafkaConnection kafka, TopicCatalogue topics) {
        this.kafka = kafka;
        this.topics = topics;
        this.producer = new KafkaProducer<>(kafka.producer("scripted-pipeline"));
        Map<String, Object> settings = kafka.consumer("scripted-pipeline");
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, topics.routerGroup());
        // The wait is short because closing a consumer waits for its pending fetch.
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 100);
        this.consumer = new KafkaConsumer<>(settings);
        List<TopicPartition> all = new ArrayList<>();
        for (String topic : List.of(topics.interests(), topics.publications())) {
            consumer.partitionsFor(topic).forEach(p -> all.add(new TopicPartition(topic, p.partition())));
        }
        all.forEach(partition -> processedOffsets.put(partition, 0L));
        consumer.assign(all);
        consumer.seekToBeginning(all);
        thread.setDaemon(true);
        thread.start();
    }

    /** Sets the entities of a neighborhood. */
    void define(NeighborhoodId neighborhood, String... entities) {
        world.put(neighborhood, Set.of(entities));
    }

    /** Returns the current interests of all edges, as read from Kafka. */
    Collection<Interest> interests() {
        return Set.copyOf(interests.keySet());
    }

    /** Forgets the requests so far, and answers and routes everything from now on. */
    void reset() {
        silentFor.clear();
        refusals.clear();
        requests.clear();
        sendApplied = true;
        route = true;
    }

    /** Returns whether the pipeline has processed all interests and publications that Kafka has now. */
    boolean hasCaughtUp() {
        try (var offsets = new KafkaConsumer<byte[], byte[]>(kafka.consumer("scripted-pipeline-lag"))) {
            return offsets.endOffsets(processedOffsets.keySet()).entrySet().stream()
                    .allMatch(end -> processedOffsets.getOrDefault(end.getKey(), 0L) >= end.getValue());
        }
    }

    /** Writes an arbitrary record to the deliveries of an edge. */
    void send(EdgeId edge, String key, byte[] value) {
        send(topics.deliveries(edge), 0, key.getBytes(StandardCharsets.UTF_8), value);
    }

    private void run() {
        try (consumer;
                producer) {
            boolean uncommitted = false;
            while (!closed) {
                var records = consumer.poll(Duration.ofMillis(100));
                for (ConsumerRecord<byte[], byte[]> record : records) {
                    if (Keys.isProbe(record.key())) {
                        continue;
                    }
                    if (record.topic().equals(topics.interests())) {
                        interest(record);
                    } else {
                        publication(record);
                    }
                }
                records.nextOffsets().forEach((partition, next) -> processedOffsets.put(partition, next.offset()));
                uncommitted |= !records.isEmpty();
                if (uncommitted && records.isEmpty()) {
                    // Like a router, the pipeline commits its offsets only after Kafka has stored the deliveries.
                    producer.flush();
                    consumer.commitSync();
                    uncommitted = false;
                }
            }
        } catch (WakeupException e) {
            // The pipeline is being closed.
        } catch (UndecodableException e) {
            throw new IllegalStateException(e);
        }
    }

    private void interest(ConsumerRecord<byte[], byte[]> record) throws UndecodableException {
        Interest interest = Keys.parseInterest(record.key());
        if (record.value() == null) {
            interests.remove(interest);
            return;
        }
        requests.add(interest);
        InterestRequest request = Framing.decode(record.value(), InterestRequest.class);
        interests.put(interest, request);
        resolve(interest, request);
    }

    private void resolve(Interest interest, InterestRequest request) {
        NeighborhoodId neighborhood = interest.neighborhood();
        if (silentFor.contains(neighborhood)) {
            return;
        }
        String key = String.valueOf(request.getRequestId());
        Refusal refusal = refusals.get(neighborhood);
        if (refusal != null) {
            send(
                    interest.edge(),
                    key,
                    Framing.encode(new Resolved(
                            request.getRequestId(),
                            refusal.reasonCode(),
                            refusal.reason(),
                            0L,
                            0,
                            List.of(),
                            1,
                            null)));
            return;
        }
        List<FilterPosition> positions = new ArrayList<>();
        List<Applied> applied = new ArrayList<>();
        for (int partition : partitionsOf(neighborhood)) {
            long offset = send(
                    topics.filters(),
                    partition,
                    Keys.filterInterest(interest),
                    Framing.encode(new FilterInterest(1L, 1L, request.getRequestId())));
            positions.add(new FilterPosition(partition, offset));
            applied.add(new Applied(topics.generation().number(), partition, owner, offset));
        }
        slices(neighborhood);
        send(
                interest.edge(),
                key,
                Framing.encode(new Resolved(request.getRequestId(), 0, "", 1L, positions.size(), positions, 1, null)));
        if (sendApplied) {
            applied.forEach(a -> send(interest.edge(), key, Framing.encode(a)));
        }
    }

    /** Writes the slices of a neighborhood to {@code filters} as a resolver does, because edges read them too. */
    private void slices(NeighborhoodId neighborhood) {
        Set<String> all = world.getOrDefault(neighborhood, Set.of());
        if (all.isEmpty()) {
            return;
        }
        for (int partition : partitionsOf(neighborhood)) {
            List<String> here = all.stream()
                    .filter(e -> Partitions.partitionOf(EntityId.of(e), topics.partitions()) == partition)
                    .toList();
            send(
                    topics.filters(),
                    partition,
                    Keys.slice(neighborhood),
                    Framing.encode(new Slice(
                            1L, ++version, 1L, all.size(), here.size(), ByteBuffer.wrap(SliceIds.encode(here)))));
        }
    }

    private Set<Integer> partitionsOf(NeighborhoodId neighborhood) {
        Set<Integer> partitions = new TreeSet<>();
        if (neighborhood.isEverywhere()) {
            for (int p = 0; p < topics.partitions(); p++) {
                partitions.add(p);
            }
        } else {
            world.getOrDefault(neighborhood, Set.of())
                    .forEach(e -> partitions.add(Partitions.partitionOf(EntityId.of(e), topics.partitions())));
        }
        return partitions;
    }

    private void publication(ConsumerRecord<byte[], byte[]> record) throws UndecodableException {
        String entity = new String(record.key(), StandardCharsets.UTF_8);
        String topic = PublicationBytes.topic(record.value());
        Map<EdgeId, Set<Long>> byEdge = new HashMap<>();
        for (Interest interest : interests.keySet()) {
            boolean contains = interest.neighborhood().isEverywhere()
                    || world.getOrDefault(interest.neighborhood(), Set.of()).contains(entity);
            if (contains && interest.topicFilter().matches(topic)) {
                byEdge.computeIfAbsent(interest.edge(), e -> new HashSet<>())
                        .add(
                                interest.isShared()
                                        ? interest.group().handle()
                                        : interest.neighborhood().handle());
            }
        }
        if (route) {
            byEdge.forEach((edge, handles) -> deliver(edge, entity, record, owner, record.offset(), handles));
        }
        Receipt.of(record.headers()).ifPresent(receipt -> {
            var _ = producer.send(new ProducerRecord<>(
                    topics.deliveries(receipt.edge()), 0, Keys.probe(), (byte[]) null, List.of(receipt.toHeader())));
        });
    }

    /** Sends a delivery as a router task with this owner number would. */
    @SuppressWarnings("FutureReturnValueIgnored") // a test that misses the delivery fails
    void deliver(
            EdgeId edge,
            String entity,
            ConsumerRecord<byte[], byte[]> publication,
            long asOwner,
            long offset,
            Collection<Long> handles) {
        long[] all = handles.stream().mapToLong(Long::longValue).toArray();
        producer.send(new ProducerRecord<>(
                topics.deliveries(edge),
                0,
                entity.getBytes(StandardCharsets.UTF_8),
                DeliveryBytes.encode(
                        topics.generation().number(),
                        publication.partition(),
                        asOwner,
                        publication.leaderEpoch().orElse(0),
                        offset,
                        all,
                        all.length,
                        publication.value())));
    }

    private long send(String topic, int partition, byte[] key, byte[] value) {
        try {
            return producer.send(new ProducerRecord<>(topic, partition, key, value))
                    .get()
                    .offset();
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        closed = true;
        consumer.wakeup();
        try {
            thread.join(5_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
