package io.hereabouts.world.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.kafka.ChangeSetHeader;
import io.hereabouts.schemas.kafka.PropertiesHeader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import io.hereabouts.world.EncodedEntity;
import io.hereabouts.world.StoredEntities;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.IdHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entities in the Kafka topic {@code entities}, read without loading them into memory. A first pass finds the last
 * record of each id, and a second pass decodes only those records. A scan needs 24 to 48 bytes for each id. Unlike an
 * {@link EntitiesFeed}, it can see a part of a change set that is committed meanwhile.
 */
public record EntitiesScan(KafkaConnection kafka, TopicCatalogue topics) implements StoredEntities {

    private static final Logger LOG = LoggerFactory.getLogger(EntitiesScan.class);

    /**
     * {@inheritDoc}
     *
     * @throws WorldUnavailableException if Kafka fails, or if only another release can read an entity
     */
    @Override
    public void scan(Consumer<PhysicalEntity> each) throws WorldUnavailableException {
        scanRecords(record -> decode(record, each));
    }

    @Override
    public void scan(Predicate<EncodedEntity> take, Consumer<PhysicalEntity> each) throws WorldUnavailableException {
        scanRecords(record -> {
            if (encoded(record).filter(take).isEmpty()) {
                decode(record, each);
            }
        });
    }

    /** Returns empty for a record that is no entity, which {@link #decode} then reports. */
    private static Optional<EncodedEntity> encoded(ConsumerRecord<byte[], byte[]> record) {
        try {
            Entity value = Framing.decode(record.value(), Entity.class);
            EntityId id = EntityId.of(new String(record.key(), UTF_8));
            return value.getGeometry() == null
                    ? Optional.empty()
                    : Optional.of(EncodedEntity.of(id, value, PropertiesHeader.json(record.headers())));
        } catch (UndecodableException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private void scanRecords(Consumer<ConsumerRecord<byte[], byte[]>> each) throws WorldUnavailableException {
        try (TopicReader reader = TopicReader.withoutWaiting(kafka, "hereabouts-entities-scan")) {
            List<TopicPartition> partitions = reader.partitionsOf(topics.entities());
            IdHashSet lastById = new IdHashSet();
            reader.assign(partitions).readToEnd(record -> {
                if (isOfChangeSet(record)) {
                    lastById.put(new String(record.key(), UTF_8), number(record));
                }
            });
            reader.seekToBeginning(partitions);
            reader.readToEnd(record -> {
                if (record.value() != null && lastById.get(new String(record.key(), UTF_8)) == number(record)) {
                    each.accept(record);
                }
            });
        } catch (KafkaException e) {
            throw new WorldUnavailableException("cannot read the world model from Kafka: " + e.getMessage(), e);
        }
    }

    /** Returns a number that no world version in the Kafka topic exceeds. */
    public long maxVersion() {
        try (TopicReader reader = TopicReader.withoutWaiting(kafka, "hereabouts-entities-scan")) {
            return EntitiesFeed.version(reader.assign(topics.entities()).endOffsets());
        }
    }

    /** Returns a positive number that tells a record from the other records of its id, which share its partition. */
    private static int number(ConsumerRecord<byte[], byte[]> record) {
        return (int) (record.offset() % Integer.MAX_VALUE) + 1;
    }

    private static boolean isOfChangeSet(ConsumerRecord<byte[], byte[]> record) {
        try {
            return ChangeSetHeader.of(record.headers()).isPresent();
        } catch (UndecodableException e) {
            return false;
        }
    }

    private static void decode(ConsumerRecord<byte[], byte[]> record, Consumer<PhysicalEntity> each) {
        PhysicalEntity entity;
        try {
            entity = EntitiesFeed.entity(record);
        } catch (UnknownSchemaException e) {
            throw new KafkaException(
                    "another release has written the entity " + new String(record.key(), UTF_8)
                            + "; see 'Unknown schemas' in the guide to upgrading",
                    e);
        } catch (UndecodableException e) {
            LOG.debug("Skipping a record that is not an entity", e);
            return;
        }
        each.accept(entity);
    }
}
