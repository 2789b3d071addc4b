package io.hereabouts.world;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.record.EntityRecords;
import io.hereabouts.schemas.record.JsonProperties;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * An entity in the form in which Kafka and PostGIS receive it: its geometry as WKB, and its properties as JSON. An
 * import keeps its entities in this form until it writes them, so that each entity is encoded only once. Immutable,
 * provided that no caller modifies the returned arrays.
 */
public final class EncodedEntity {

    private final EntityId id;
    private final List<String> categories;
    private final byte[] wkb;
    private final List<Double> point;
    private final byte[] properties;

    private EncodedEntity(EntityId id, List<String> categories, byte[] wkb, List<Double> point, byte[] properties) {
        this.id = id;
        this.categories = categories;
        this.wkb = wkb;
        this.point = point;
        this.properties = properties;
    }

    public static EncodedEntity of(PhysicalEntity entity) {
        Entity record = EntityRecords.toRecord(entity, 0);
        return new EncodedEntity(
                entity.id(),
                record.getCategories(),
                record.getGeometry().array(),
                record.getPoint(),
                JsonProperties.write(entity.properties()).getBytes(UTF_8));
    }

    /** Returns the entity of a Kafka record that has a geometry. Nothing is validated. */
    public static EncodedEntity of(EntityId id, Entity record, byte[] properties) {
        byte[] wkb = new byte[record.getGeometry().remaining()];
        record.getGeometry().duplicate().get(wkb);
        return new EncodedEntity(id, record.getCategories(), wkb, record.getPoint(), properties);
    }

    public EntityId id() {
        return id;
    }

    /** Returns the paths of the categories, sorted. */
    public List<String> categories() {
        return categories;
    }

    public byte[] wkb() {
        return wkb;
    }

    /** Returns the properties as a JSON object in UTF-8. */
    public byte[] properties() {
        return properties;
    }

    /** Returns the number of bytes of the geometry and the properties. */
    public int size() {
        return wkb.length + properties.length;
    }

    /** Returns the value for the Kafka topic {@code entities}, which lacks the id and the properties. */
    public Entity toRecord(long worldVersion) {
        return new Entity(
                worldVersion,
                categories,
                ByteBuffer.wrap(wkb),
                point,
                /* marker= */ List.of(),
                /* geometryDigest= */ "");
    }

    /** Returns an entity that equals the entity from which this object was created. */
    public PhysicalEntity decode() {
        try {
            return EntityRecords.fromRecord(id.value(), toRecord(0))
                    .with(JsonProperties.read(new String(properties, UTF_8)));
        } catch (UndecodableException e) {
            throw new IllegalStateException("an encoded entity cannot be decoded", e);
        }
    }

    /**
     * Returns the whole entity as bytes, which are the same for equal entities. The format is meant for temporary
     * files, and may change with each release.
     */
    public byte[] toBytes() {
        List<byte[]> parts = new ArrayList<>(List.of(id.bytes(), wkb, properties));
        categories.forEach(category -> parts.add(category.getBytes(UTF_8)));
        int size = 1 + (point.size() * Double.BYTES);
        for (byte[] part : parts) {
            size += Integer.BYTES + part.length;
        }
        ByteBuffer out = ByteBuffer.allocate(size).put((byte) point.size());
        point.forEach(out::putDouble);
        parts.forEach(part -> out.putInt(part.length).put(part));
        return out.array();
    }

    /** Reads a result of {@link #toBytes}. */
    public static EncodedEntity fromBytes(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        List<Double> point = in.get() == 0 ? List.of() : List.of(in.getDouble(), in.getDouble());
        EntityId id = EntityId.of(new String(nextPart(in), UTF_8));
        byte[] wkb = nextPart(in);
        byte[] properties = nextPart(in);
        List<String> categories = new ArrayList<>(1);
        while (in.hasRemaining()) {
            categories.add(new String(nextPart(in), UTF_8));
        }
        return new EncodedEntity(id, List.copyOf(categories), wkb, point, properties);
    }

    private static byte[] nextPart(ByteBuffer in) {
        byte[] part = new byte[in.getInt()];
        in.get(part);
        return part;
    }
}
