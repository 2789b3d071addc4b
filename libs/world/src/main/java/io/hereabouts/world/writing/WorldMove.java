package io.hereabouts.world.writing;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.world.EncodedChanges;
import io.hereabouts.world.EncodedEntity;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.feed.EntitiesScan;
import io.hereabouts.world.postgis.PostgisWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;

/**
 * Copies a world model from the Kafka topic {@code entities} to PostGIS, without loading it into memory. Unlike a
 * {@link WorldTarget}, it leaves the Kafka topic as it is, so it can be repeated. Not thread-safe.
 */
public final class WorldMove {

    private final PostgisWorld target;
    private final List<EncodedEntity> batch = new ArrayList<>();
    private long bytes;
    private long entities;

    private WorldMove(PostgisWorld target) {
        this.target = target;
    }

    /**
     * Replaces all entities of the target, and gives it a world version that is not lower than the one in Kafka.
     *
     * @return the number of entities
     */
    public static long copy(KafkaConnection kafka, TopicCatalogue topics, PostgisWorld target)
            throws WorldUnavailableException {
        // This ends the transaction of an import that is still running, or was killed.
        WorldTarget.toKafka(kafka, topics).close();
        EntitiesScan source = new EntitiesScan(kafka, topics);
        target.clear(source.maxVersion());
        WorldMove move = new WorldMove(target);
        try {
            source.scan(move::add);
        } catch (CompletionException e) {
            throw new WorldUnavailableException(String.valueOf(e.getMessage()), e);
        }
        move.flush();
        target.index();
        return move.entities;
    }

    private void add(PhysicalEntity entity) {
        EncodedEntity encoded = EncodedEntity.of(entity);
        batch.add(encoded);
        bytes += encoded.size();
        entities++;
        if (WorldTarget.isFull(batch.size(), bytes)) {
            try {
                flush();
            } catch (WorldUnavailableException e) {
                throw new CompletionException(e.getMessage(), e);
            }
        }
    }

    private void flush() throws WorldUnavailableException {
        target.apply(new EncodedChanges(batch, List.of()));
        batch.clear();
        bytes = 0;
    }
}
