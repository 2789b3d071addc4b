package io.hereabouts.perf.route;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.FilterInterest;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SliceIds;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Writes a router's input directly to Kafka: filters as a resolver would, and publications as an edge would. Writes are
 * asynchronous until {@link #flush}. Not thread-safe.
 */
final class InputWriter implements AutoCloseable {
    private static final long EPOCH = 1;

    private final TopicCatalogue topics;
    private final Producer<byte[], byte[]> producer;
    private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
    private long version;
    private long interests;

    InputWriter(KafkaConnection kafka, TopicCatalogue topics) {
        Map<String, Object> settings = kafka.producer("perf-inputs");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 5);
        settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, 128L << 20);
        this.topics = topics;
        this.producer = new KafkaProducer<>(settings);
    }

    /**
     * Sends the slices of a neighborhood to {@code filters}. Every partition that gets a slice also gets an interest
     * for each of the edges.
     */
    void neighborhood(NeighborhoodId id, List<EntityId> entities, TopicFilter topicFilter, List<EdgeId> edges) {
        Map<Integer, List<String>> slices = new TreeMap<>();
        for (EntityId entity : entities) {
            slices.computeIfAbsent(Partitions.partitionOf(entity, topics.partitions()), p -> new ArrayList<>())
                    .add(entity.value());
        }
        version++;
        slices.forEach((partition, ids) -> {
            Slice slice =
                    new Slice(EPOCH, version, 1L, entities.size(), ids.size(), ByteBuffer.wrap(SliceIds.encode(ids)));
            send(new ProducerRecord<>(topics.filters(), partition, Keys.slice(id), Framing.encode(slice)));
        });
        for (EdgeId edge : edges) {
            byte[] key = Keys.filterInterest(new Interest(id, topicFilter, edge));
            byte[] value = Framing.encode(new FilterInterest(EPOCH, version, version));
            slices.keySet().forEach(partition -> send(new ProducerRecord<>(topics.filters(), partition, key, value)));
            interests += slices.size();
        }
    }

    /** Returns the number of interest records sent so far. A router answers each of them with one Applied record. */
    long interests() {
        return interests;
    }

    /**
     * Creates a publication record with a random payload, without sending it. The same record can be sent repeatedly.
     */
    ProducerRecord<byte[], byte[]> publication(
            EntityId entity, String topic, int payloadBytes, RandomGenerator random) {
        byte[] payload = new byte[payloadBytes];
        random.nextBytes(payload);
        Publication publication = Publication.newBuilder()
                .setTopic(topic)
                .setPublicationId("0123456789abcdef0123456789abcdef")
                .setPublisher("perf")
                .setEdge("edge-0")
                .setQos(1)
                .setRetain(false)
                .setEventTime(0L)
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.wrap(payload))
                .build();
        return new ProducerRecord<>(
                topics.publications(),
                Partitions.partitionOf(entity, topics.partitions()),
                entity.bytes(),
                Framing.encode(publication));
    }

    void send(ProducerRecord<byte[], byte[]> record) {
        var _ = producer.send(record, (ack, failed) -> {
            if (failed != null) {
                failure.compareAndSet(null, failed);
            }
        });
    }

    /** Starts sending these records in turn on another thread, at {@code rate} records per second. */
    FixedRateLoad sendAtRate(List<ProducerRecord<byte[], byte[]>> records, int rate) {
        return FixedRateLoad.start(producer, records, rate);
    }

    /**
     * Waits until Kafka has acknowledged all records sent so far.
     *
     * @throws KafkaException if a record could not be written
     */
    void flush() {
        producer.flush();
        Exception failed = failure.get();
        if (failed != null) {
            throw new KafkaException("cannot write the router's input", failed);
        }
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
    }
}
