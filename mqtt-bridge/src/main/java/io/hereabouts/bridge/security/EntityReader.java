package io.hereabouts.bridge.security;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The ids of the world's entities, followed in the Kafka topic of entities. Safe for any thread to ask. */
final class EntityReader {

    private static final Logger LOG = LoggerFactory.getLogger(EntityReader.class);

    private final boolean withCategories;
    /** Categories by id; none if they are not wanted. */
    private final Map<String, List<Category>> entities = new ConcurrentHashMap<>();
    /** Entities with the same categories share one list. */
    private final Map<List<String>, List<Category>> shared = new HashMap<>();

    private final TopicFollower follower;

    private EntityReader(TopicReader reader, boolean withCategories) {
        this.withCategories = withCategories;
        this.follower = TopicFollower.of(reader, this::apply);
    }

    /**
     * Reads the topic to its end.
     *
     * @param reader closed with the {@link #follower}, or if this fails
     * @param withCategories whether to keep their categories, too
     */
    static EntityReader load(TopicReader reader, String topic, boolean withCategories) {
        EntityReader entities = new EntityReader(reader, withCategories);
        try {
            reader.assign(topic).readToEnd(entities::apply);
            return entities;
        } catch (RuntimeException e) {
            reader.close();
            throw e;
        }
    }

    /** Continues where {@link #load} has stopped, once it is started. */
    TopicFollower follower() {
        return follower;
    }

    boolean hasCategories() {
        return withCategories;
    }

    /** True if the world has an entity with this id. */
    public boolean contains(EntityId id) {
        return entities.containsKey(id.value());
    }

    /** The categories of the entity; none if the world does not have it. */
    public List<Category> categories(EntityId id) {
        return entities.getOrDefault(id.value(), List.of());
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        String id = new String(record.key(), StandardCharsets.UTF_8);
        if (record.value() == null) {
            entities.remove(id);
        } else {
            entities.put(id, withCategories ? categories(id, record.value()) : List.of());
        }
    }

    /** To be called by one thread at a time, because of {@code shared}. */
    private List<Category> categories(String id, byte[] value) {
        try {
            return shared.computeIfAbsent(
                    Framing.decode(value, Entity.class).getCategories(),
                    paths -> paths.stream().map(Category::of).toList());
        } catch (UndecodableException | IllegalArgumentException e) {
            LOG.warn("Treating entity {} as having no categories: {}", id, e.getMessage());
            return List.of();
        }
    }
}
