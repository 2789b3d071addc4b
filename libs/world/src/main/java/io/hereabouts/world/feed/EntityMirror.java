package io.hereabouts.world.feed;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.postgis.EntityReplica;
import io.hereabouts.world.postgis.PostgisWorld;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * A job that copies the ids, categories and points of a world model in PostGIS to the Kafka topic {@code entities},
 * where edges can read them. The database compares the topic with the world model, and only the differences are
 * written. Running the job again, for example after a crash, costs one scan and writes whatever is missing. Not
 * thread-safe.
 */
public final class EntityMirror implements EntityReplica {

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final EntityWriter writer;
    private long upserted;
    private long deleted;

    private EntityMirror(KafkaConnection kafka, TopicCatalogue topics, EntityWriter writer) {
        this.kafka = kafka;
        this.topics = topics;
        this.writer = writer;
    }

    /**
     * The numbers of records that a reconciliation has written.
     *
     * @param upserted the number of entities that were missing from the Kafka topic, or had different categories or a
     *     different geometry
     * @param deleted the number of entities that are no longer in the world model
     */
    public record Difference(long upserted, long deleted) {}

    /**
     * Reconciles the Kafka topic {@code entities} with the world model, and waits until Kafka has acknowledged all
     * writes.
     *
     * @param progress receives the number of acknowledged records so far, on another thread
     * @throws org.apache.kafka.common.KafkaException if a record could not be written
     */
    public static Difference sync(
            KafkaConnection kafka, TopicCatalogue topics, PostgisWorld world, LongConsumer progress)
            throws WorldUnavailableException {
        try (EntityWriter writer = new EntityWriter(kafka, topics, world.version(), progress)) {
            EntityMirror mirror = new EntityMirror(kafka, topics, writer);
            world.reconcile(mirror);
            writer.flush();
            return new Difference(mirror.upserted, mirror.deleted);
        }
    }

    /** Like {@link #sync}, but writes or deletes exactly the given entities, which needs no scan. */
    static void copy(KafkaConnection kafka, TopicCatalogue topics, PostgisWorld world, Set<EntityId> ids)
            throws WorldUnavailableException {
        try (EntityWriter writer = new EntityWriter(kafka, topics, world.version(), acknowledged -> {})) {
            world.copy(ids, new EntityMirror(kafka, topics, writer));
            writer.flush();
        }
    }

    @Override
    public void read(Records records) {
        upserted = 0;
        deleted = 0;
        // This may be a retry after a lost database connection. Flush, so that the earlier attempt's writes are read.
        writer.flush();
        try (TopicReader entities = TopicReader.open(kafka.consumer("hereabouts-entities-mirror"))) {
            entities.assign(topics.entities()).readToEnd(record -> note(record, records));
        }
    }

    @Override
    public void upsert(
            EntityId id, SortedSet<Category> categories, List<Double> point, List<Double> marker, String digest) {
        writer.upsert(id, categories, point, marker, digest);
        upserted++;
    }

    @Override
    public void delete(EntityId id) {
        writer.delete(id);
        deleted++;
    }

    private static void note(ConsumerRecord<byte[], byte[]> record, Records records) {

        String id = new String(record.key(), StandardCharsets.UTF_8);
        if (record.value() == null) {
            records.add(id, null, List.of(), "");
            return;
        }
        // A record with a full geometry, or an undecodable record, is reported without categories. It then differs from
        // the world model and is rewritten.
        try {
            Entity entity = Framing.decode(record.value(), Entity.class);
            records.add(
                    id,
                    entity.getGeometry() == null ? entity.getCategories() : List.of(),
                    entity.getPoint(),
                    entity.getGeometryDigest());
        } catch (UndecodableException e) {
            records.add(id, List.of(), List.of(), "");
        }
    }
}
