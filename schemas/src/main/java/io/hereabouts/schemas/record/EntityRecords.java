package io.hereabouts.schemas.record;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.avro.Entity;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeSet;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKBReader;
import org.locationtech.jts.io.WKBWriter;

/**
 * Converts between physical entities and the values of the Kafka topic {@code entities}. An entity's properties are not
 * part of the value; they are in a header. Stateless.
 */
public final class EntityRecords {

    private EntityRecords() {}

    /** Returns the Avro record of an entity, including its geometry, for the given world version. */
    public static Entity toRecord(PhysicalEntity entity, long worldVersion) {
        return new Entity(
                worldVersion,
                entity.categories().stream().map(Category::path).toList(),
                ByteBuffer.wrap(new WKBWriter().write(entity.geometry())),
                entity.geometry() instanceof Point point && !point.isEmpty()
                        ? List.of(point.getX(), point.getY())
                        : List.of(),
                /* marker= */ List.of(),
                /* geometryDigest= */ "");
    }

    /**
     * Returns the entity in an Avro record, without its properties.
     *
     * @throws UndecodableException if the record has no geometry because the world model is in PostGIS, or if the
     *     geometry, the id or a category cannot be parsed
     */
    public static PhysicalEntity fromRecord(String id, Entity record) throws UndecodableException {
        ByteBuffer wkb = record.getGeometry();
        if (wkb == null) {
            throw new UndecodableException("entity " + id + " has no geometry in Kafka: its world is in PostGIS");
        }
        byte[] bytes = new byte[wkb.remaining()];
        wkb.duplicate().get(bytes);
        TreeSet<Category> categories = new TreeSet<>();
        try {
            record.getCategories().forEach(c -> categories.add(Category.of(c)));
            return new PhysicalEntity(EntityId.of(id), new WKBReader().read(bytes), categories);
        } catch (ParseException | IllegalArgumentException e) {
            throw new UndecodableException("entity " + id + ": " + e.getMessage());
        }
    }
}
