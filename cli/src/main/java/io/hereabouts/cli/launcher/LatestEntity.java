package io.hereabouts.cli.launcher;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.EntityRecords;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds a sample entity without loading the world model, by reading only the end of the Kafka topic {@code entities}.
 * Stateless.
 */
public final class LatestEntity {

    private static final int WINDOW = 100;

    private LatestEntity() {}

    /**
     * Returns any entity that was written, and not deleted again, within the last 100 offsets of a partition. An entity
     * with a geometry is preferred. Returns empty if there is none.
     */
    public static Optional<PhysicalEntity> find(KafkaConnection kafka, TopicCatalogue topics) {
        Map<String, Optional<PhysicalEntity>> latest = new HashMap<>();
        try (TopicReader reader = TopicReader.open(kafka.committedConsumer("hereabouts-latest-entity"))) {
            reader.assign(topics.entities());
            reader.endOffsets()
                    .forEach((partition, end) -> reader.consumer()
                            .seek(partition, Math.max(reader.consumer().position(partition), end - WINDOW)));
            reader.readToEnd(record -> {
                String id = new String(record.key(), StandardCharsets.UTF_8);
                latest.put(id, entity(id, record.value()));
            });
        }
        return latest.values().stream()
                .flatMap(Optional::stream)
                .max(Comparator.comparing(PhysicalEntity::hasGeometry));
    }

    private static Optional<PhysicalEntity> entity(String id, byte @Nullable [] value) {
        try {
            return value == null
                    ? Optional.empty()
                    : Optional.of(EntityRecords.fromRecord(id, Framing.decode(value, Entity.class)));
        } catch (UndecodableException e) {
            return Optional.empty();
        }
    }
}
