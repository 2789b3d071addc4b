package io.hereabouts.runtime.publish;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geometry.MarkerPoint;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.HeapSizes;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.EntityRecords;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Point;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The locations of the point entities in the categories of the setting {@code edge.locate-entities}, read from the
 * Kafka topic {@code entities}. A publication about such an entity gets the entity's location if it has no location of
 * its own. A table of {@link #markers} selects entities by their ids instead. Thread-safe.
 */
public final class EntityPoints {

    private static final Logger LOG = LoggerFactory.getLogger(EntityPoints.class);

    /** The value of {@code edge.locate-entities} that selects every category. */
    private static final Category ALL = Category.of("*");

    /** The heap of a point and its entry in the map, without the entity id. */
    private static final int ENTRY_BYTES = 70;

    private final List<Category> categories;
    private final @Nullable String markerPrefix;
    private final SharedBudget memory;
    private final Consumer<String> onChange;
    private final Map<String, Location> points = new ConcurrentHashMap<>();
    private volatile boolean hasWarned;

    /**
     * Creates an empty table, which is filled by {@link #load} or {@link #apply}.
     *
     * @param categories the value of {@code edge.locate-entities}, in which {@code *} selects all categories
     */
    public EntityPoints(List<Category> categories) {
        this(categories, /* markerPrefix= */ null, new SharedBudget(Long.MAX_VALUE), id -> {});
    }

    private EntityPoints(
            List<Category> categories, @Nullable String markerPrefix, SharedBudget memory, Consumer<String> onChange) {
        this.memory = memory;
        this.categories = List.copyOf(categories);
        this.markerPrefix = markerPrefix;
        this.onChange = onChange;
    }

    /**
     * Creates an empty table for the {@link MarkerPoint} of each entity whose id has a prefix.
     *
     * @param memory the heap in bytes, beyond which further entities have no point
     * @param onChange receives the id of an entity that has been changed or deleted, on the reader's thread
     */
    public static EntityPoints markers(String prefix, SharedBudget memory, Consumer<String> onChange) {
        return new EntityPoints(List.of(ALL), prefix, memory, onChange);
    }

    /**
     * Reads the Kafka topic {@code entities} to its end. If there are no categories, Kafka is not contacted.
     *
     * @return a follower that keeps the locations up to date, which the caller must start and close; empty if there are
     *     no categories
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

    /** Returns the location of an entity, or null if this table does not select the entity. */
    public @Nullable Location of(String entity) {
        return points.get(entity);
    }

    /**
     * Returns a copy of the publication with the location of its entity. Returns the publication unchanged if it
     * already has a location, or if this table has no location for the entity.
     */
    public Publication locate(String entity, Publication publication) {
        Location point = publication.getLocation() == null ? of(entity) : null;
        return point == null
                ? publication
                : Publication.newBuilder(publication)
                        .setLocation(new ReportedLocation(point).toRecord(/* shown= */ false))
                        .build();
    }

    /**
     * Applies a record of the Kafka topic {@code entities}. The caller must pass only committed records, in the order
     * of their partition.
     */
    public void apply(ConsumerRecord<byte[], byte[]> record) {
        String id = new String(record.key(), StandardCharsets.UTF_8);
        if (markerPrefix == null || id.startsWith(markerPrefix)) {
            long bytes = ENTRY_BYTES + HeapSizes.bytesOf(id);
            boolean isNew = !points.containsKey(id);
            boolean fits = !isNew || memory.available(null) >= bytes;
            Location point = record.value() == null || !fits ? null : point(id, record.value());
            if (!fits && !hasWarned) {
                hasWarned = true;
                LOG.warn(
                        "Entities such as {} have no point, because the edge's memory for them is full; raise -Xmx",
                        id);
            }
            points.compute(id, (same, before) -> point);
            memory.add(null, (point == null ? 0 : bytes) - (isNew ? 0 : bytes));
            onChange.accept(id);
        }
    }

    private @Nullable Location point(String id, byte[] value) {
        try {
            Entity entity = Framing.decode(value, Entity.class);
            List<Double> point =
                    markerPrefix != null && entity.getPoint().isEmpty() ? entity.getMarker() : entity.getPoint();
            if (markerPrefix != null && point.isEmpty() && entity.getGeometry() != null) {
                PhysicalEntity shape = EntityRecords.fromRecord(id, entity);
                Point marker = shape.hasGeometry() ? MarkerPoint.of(shape.geometry()) : null;
                return marker == null ? null : new Location(marker.getX(), marker.getY());
            }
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
