package io.hereabouts.world.feed;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * A writer of the ids, categories and points of a world model in PostGIS to the Kafka topic {@code entities}. Sends are
 * asynchronous and block only if the producer's buffer is full. Call {@link #flush} to confirm that Kafka has stored
 * all records. Not thread-safe.
 */
final class EntityWriter implements AutoCloseable {

    private final TopicCatalogue topics;
    private final long worldVersion;
    private final LongConsumer progress;
    private final KafkaProducer<byte[], byte[]> producer;
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();

    /**
     * Creates a writer whose records carry the given world version.
     *
     * @param progress receives the number of acknowledged records so far, on another thread
     */
    EntityWriter(KafkaConnection kafka, TopicCatalogue topics, long worldVersion, LongConsumer progress) {
        this.topics = topics;
        this.worldVersion = worldVersion;
        this.progress = progress;
        Map<String, Object> settings = kafka.producer("hereabouts-entities");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 5);
        settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, 4L * TopicCatalogue.MAX_REQUEST_BYTES);
        this.producer = new KafkaProducer<>(settings);
    }

    /**
     * Sends a record that adds or replaces an entity. The arguments are those of {@link EntityMirror#upsert}.
     *
     * @throws KafkaException if this record or an earlier record could not be written
     */
    void upsert(EntityId id, SortedSet<Category> categories, List<Double> point, List<Double> marker, String digest) {
        Entity record =
                new Entity(worldVersion, categories.stream().map(Category::path).toList(), null, point, marker, digest);
        send(id, Framing.encode(record));
    }

    /**
     * Sends a tombstone for an entity.
     *
     * @throws KafkaException if this record or an earlier record could not be written
     */
    void delete(EntityId id) {
        send(id, null);
    }

    /**
     * Waits until Kafka has acknowledged all records that were sent.
     *
     * @throws KafkaException if a record could not be written
     */
    void flush() {
        producer.flush();
        check();
    }

    private void send(EntityId id, byte @Nullable [] value) {
        check();
        byte[] key = id.bytes();
        int partition = Partitions.partitionOf(key, topics.entityPartitions());
        var _ = producer.send(new ProducerRecord<>(topics.entities(), partition, key, value), (ack, failed) -> {
            if (failed == null) {
                progress.accept(acknowledged.incrementAndGet());
            } else {
                failure.compareAndSet(null, new KafkaException("entity " + id + " was not written", failed));
            }
        });
    }

    private void check() {
        Exception failed = failure.get();
        if (failed != null) {
            throw new KafkaException(failed.getMessage(), failed.getCause());
        }
    }

    @Override
    public void close() {
        producer.close(Duration.ofSeconds(5));
    }
}
