package io.hereabouts.resolver.world.feed;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.resolver.world.postgis.EntityReplica;
import io.hereabouts.resolver.world.postgis.PostgisWorld;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SortedSet;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Copies ids, categories and points of a world in PostGIS to the Kafka topic {@code entities}, so that edges know them,
 * too. The database compares both, and only the difference is written. So doing it again, also after a crash, costs a
 * scan and repairs what is missing. For one thread.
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
     * What was written.
     *
     * @param upserted entities that were new or had other categories or another point
     * @param deleted entities that the world no longer has
     */
    public record Difference(long upserted, long deleted) {}

    /**
     * Reconciles the topic with the world; returns when Kafka has acknowledged all of it.
     *
     * @param progress notified of how many records Kafka has acknowledged, on another thread
     * @throws org.apache.kafka.common.KafkaException if something could not be written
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

    @Override
    public void read(Records records) {
        upserted = 0;
        deleted = 0;
        // what was written before the connection was lost is to be read again
        writer.flush();
        try (TopicReader entities = TopicReader.open(kafka.consumer("hereabouts-entities-mirror"))) {
            entities.assign(EntitiesFeed.partitions(topics)).readToEnd(record -> note(record, records));
        }
    }

    @Override
    public void upsert(EntityId id, SortedSet<Category> categories, List<Double> point) {
        writer.upsert(id, categories, point);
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
            records.add(id, null, List.of());
            return;
        }
        // no categories if it has a geometry or cannot be read, so that it is rewritten
        try {
            Entity entity = Framing.decode(record.value(), Entity.class);
            records.add(id, entity.getGeometry() == null ? entity.getCategories() : List.of(), entity.getPoint());
        } catch (UndecodableException e) {
            records.add(id, List.of(), List.of());
        }
    }
}
