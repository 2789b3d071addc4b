package io.hereabouts.cluster.publish;

import io.hereabouts.cluster.publish.PointTable.Row;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geometry.MarkerPoint;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.EntityRecords;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.io.WKBWriter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Knows which entities of the world model have a geometry, and where those are that are points. It reads the Kafka
 * topic {@code entities}. A table of {@link #markers} also has a point for each line and area.
 *
 * <p>A lookup needs no request, so it neither delays a message nor depends on a resolver. Only the entities that are
 * looked up take heap; see {@link PointTable}. Thread-safe.
 */
public final class EntityPoints implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EntityPoints.class);

    private static final int RECORDS_PER_LOG_LINE = 1_000_000;
    private static final ByteBuffer NO_GEOMETRY = ByteBuffer.wrap(new WKBWriter().write(PhysicalEntity.NO_GEOMETRY));

    private final @Nullable String markerPrefix;
    private final Consumer<String> onChange;
    private final PointTable points = new PointTable();
    private volatile boolean hasWarned;

    /** Creates a table that is empty until {@link #load} is called. */
    public EntityPoints() {
        this(/* markerPrefix= */ null, id -> {});
    }

    private EntityPoints(@Nullable String markerPrefix, Consumer<String> onChange) {
        this.markerPrefix = markerPrefix;
        this.onChange = onChange;
    }

    /**
     * Creates an empty table for the {@link MarkerPoint} of each entity whose id has a prefix.
     *
     * @param onChange receives the id of an entity that has been changed or deleted, on the reader's thread
     */
    public static EntityPoints markers(String prefix, Consumer<String> onChange) {
        return new EntityPoints(prefix, onChange);
    }

    /**
     * Reads the Kafka topic {@code entities} to its end, which blocks.
     *
     * @return a follower that keeps the points up to date, which the caller must start and close
     * @throws org.apache.kafka.common.KafkaException if the Kafka topic cannot be read
     * @throws IllegalStateException if the points do not fit into the temporary directory
     */
    public TopicFollower load(KafkaConnection kafka, TopicCatalogue topics, String clientId) {
        TopicReader reader = TopicReader.open(TopicReader.longPolling(kafka.committedConsumer(clientId)));
        try {
            AtomicLong records = new AtomicLong();
            reader.assign(topics.entities()).readToEnd(record -> {
                apply(record);
                if (records.incrementAndGet() % RECORDS_PER_LOG_LINE == 0) {
                    LOG.info("Reading the world model: {} records of Kafka topic {} so far", records, record.topic());
                }
            });
        } catch (RuntimeException e) {
            reader.close();
            throw e;
        }
        return TopicFollower.of(reader, this::apply);
    }

    /** Returns the point of an entity, or null if it has none. */
    public @Nullable Location of(String entity) {
        return points.get(entity).map(Row::point).orElse(null);
    }

    /** Returns whether the entity is in the world model, and is a point, a line or an area. */
    public boolean hasGeometry(String entity) {
        return points.get(entity).isPresent();
    }

    /** Returns whether any entity has a geometry and an id that begins with the prefix, which must come from a rule. */
    public boolean hasPrefix(String prefix) {
        return points.hasPrefix(prefix);
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        String id = new String(record.key(), StandardCharsets.UTF_8);
        if (markerPrefix == null || id.startsWith(markerPrefix)) {
            Row row = record.value() == null ? null : read(id, record.value());
            if (row == null) {
                points.remove(id);
            } else {
                points.put(row);
            }
            onChange.accept(id);
        }
    }

    /** Returns null for an entity without a geometry. */
    private @Nullable Row read(String id, byte[] value) {
        try {
            Entity entity = Framing.decode(value, Entity.class);
            if (entity.getPoint().size() == 2) {
                return new Row(id, locationOf(entity.getPoint()));
            }
            boolean hasGeometry = entity.getGeometry() == null
                    ? entity.getMarker().size() == 2
                    : !entity.getGeometry().equals(NO_GEOMETRY);
            return hasGeometry ? new Row(id, markerPrefix == null ? null : markerOf(id, entity)) : null;
        } catch (UndecodableException | IllegalArgumentException e) {
            LOG.atLevel(hasWarned ? Level.DEBUG : Level.WARN)
                    .log("Treating entity {} as having no point: {}", id, e.getMessage());
            hasWarned = true;
            return null;
        }
    }

    private static @Nullable Location markerOf(String id, Entity entity) throws UndecodableException {
        if (entity.getGeometry() == null) {
            return locationOf(entity.getMarker());
        }
        PhysicalEntity shape = EntityRecords.fromRecord(id, entity);
        Point marker = shape.hasGeometry() ? MarkerPoint.of(shape.geometry()) : null;
        return marker == null ? null : new Location(marker.getX(), marker.getY());
    }

    private static Location locationOf(List<Double> lonLat) {
        return new Location(lonLat.get(0), lonLat.get(1));
    }

    /** Deletes all points. */
    @Override
    public void close() {
        points.close();
    }
}
