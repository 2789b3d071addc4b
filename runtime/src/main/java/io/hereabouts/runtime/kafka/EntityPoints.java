package io.hereabouts.runtime.kafka;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where the point entities of some categories are, by the Kafka topic {@code entities}. Under
 * {@code edge.locate-entities}, that is where publications about them are. Thread-safe.
 */
public final class EntityPoints {

    private static final Logger LOG = LoggerFactory.getLogger(EntityPoints.class);

    /** In the setting, this stands for every category. */
    private static final Category ALL = Category.of("*");

    private final List<Category> categories;
    private final Map<String, Location> points = new ConcurrentHashMap<>();

    /**
     * Knows no point until records are {@linkplain #apply applied}.
     *
     * @param categories as in {@code edge.locate-entities}, where {@code *} stands for all categories
     */
    public EntityPoints(List<Category> categories) {
        this.categories = List.copyOf(categories);
    }

    /**
     * Reads the Kafka topic to its end. Without categories, Kafka is not asked.
     *
     * @return what keeps the points current once it is started, for the caller to close; empty without categories
     */
    public Optional<TopicFollower> load(KafkaConnection kafka, TopicCatalogue topics, String clientId) {
        if (categories.isEmpty()) {
            return Optional.empty();
        }
        TopicReader reader = TopicReader.open(TopicReader.longPolling(kafka.committedConsumer(clientId)));
        try {
            reader.assign(topics.entities()).readToEnd(this::apply);
        } catch (RuntimeException e) {
            reader.close();
            throw e;
        }
        return Optional.of(TopicFollower.of(reader, this::apply));
    }

    /** Null unless the entity is a point of one of the categories. */
    public @Nullable Location of(String entity) {
        return points.get(entity);
    }

    /** The publication at the point of its entity, unless it has a location or that has no point. */
    public Publication locate(String entity, Publication publication) {
        Location point = publication.getLocation() == null ? of(entity) : null;
        return point == null
                ? publication
                : Publication.newBuilder(publication)
                        .setLocation(new ReportedLocation(point).toRecord(/* shown= */ false))
                        .build();
    }

    /** Applies the next committed record of its partition. */
    public void apply(ConsumerRecord<byte[], byte[]> record) {
        points.compute(
                new String(record.key(), StandardCharsets.UTF_8),
                (id, before) -> record.value() == null ? null : point(id, record.value()));
    }

    private @Nullable Location point(String id, byte[] value) {
        try {
            Entity entity = Framing.decode(value, Entity.class);
            List<Double> point = entity.getPoint();
            return point.size() == 2
                            && entity.getCategories().stream().map(Category::of).anyMatch(this::isWanted)
                    ? new Location(point.get(0), point.get(1))
                    : null;
        } catch (UndecodableException | IllegalArgumentException e) {
            LOG.warn("Treating entity {} as having no point: {}", id, e.getMessage());
            return null;
        }
    }

    private boolean isWanted(Category category) {
        return categories.stream().anyMatch(wanted -> wanted.equals(ALL) || wanted.selects(category));
    }
}
