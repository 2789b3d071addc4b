package io.hereabouts.world.importing.ids;

import static io.hereabouts.world.importing.ids.HashIndex.combine;
import static io.hereabouts.world.importing.ids.HashIndex.hash;

import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;

/**
 * The fingerprint by which an entity is recognized without its id. A hash is 0 if the entity lacks that part.
 *
 * @param geometry the hash of the vertices, rounded to microdegrees
 * @param name the hash of the display name
 * @param properties the hash of the properties
 * @param columns one bit for the name of each property, as in a Bloom filter
 * @param x the longitude of the center, in microdegrees
 * @param y the latitude of the center, in microdegrees
 * @param extent the width or the height, whichever is larger, in microdegrees
 */
record Place(long geometry, long name, long properties, long columns, int x, int y, int extent) {

    /** The size of the result of {@link #writeTo}. */
    static final int BYTES = 4 * Long.BYTES + 3 * Integer.BYTES;

    /** A feature that matches nothing. */
    static final Place UNKNOWN = new Place(0, 0, 0, 0, 0, 0, 0);

    /**
     * The properties that say nothing about a place: those that number the rows of a file, and those that GDAL adds to
     * each placemark of a KML file.
     */
    private static final Set<String> IGNORED = Set.of(
            "id",
            "fid",
            "gid",
            "oid",
            "objectid",
            "ogc_fid",
            "index",
            "row",
            "#",
            "no",
            "no.",
            "nr",
            "nr.",
            "lfdnr",
            "lfd_nr",
            "lfd. nr.",
            "lfd.nr.",
            "lfd nr",
            "tessellate",
            "extrude",
            "visibility",
            "draworder",
            "altitudemode",
            "icon");

    static Place of(PhysicalEntity entity) {
        return of(entity.geometry(), entity.properties());
    }

    static Place of(Geometry geometry, EntityProperties all) {
        long properties = 0;
        long columns = 0;
        for (Map.Entry<String, String> property : all.values().entrySet()) {
            String key = property.getKey().strip().toLowerCase(Locale.ROOT);
            if (!IGNORED.contains(key)) {
                long column = hash(key);
                properties += combine(column, hash(property.getValue().strip()));
                columns |= 1L << (column & 63);
            }
        }
        long name = all.displayName()
                .map(text -> hash(text.strip().toLowerCase(Locale.ROOT)))
                .orElse(0L);
        if (geometry.isEmpty()) {
            return new Place(0, name, properties, columns, 0, 0, 0);
        }
        long vertices = 0;
        for (Coordinate vertex : geometry.getCoordinates()) {
            vertices += combine(microdegrees(vertex.x), microdegrees(vertex.y));
        }
        Envelope box = geometry.getEnvelopeInternal();
        return new Place(
                vertices,
                name,
                properties,
                columns,
                microdegrees(box.centre().x),
                microdegrees(box.centre().y),
                microdegrees(box.maxExtent()));
    }

    static Place readFrom(ByteBuffer in) {
        return new Place(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getInt(), in.getInt(), in.getInt());
    }

    void writeTo(ByteBuffer out) {
        out.putLong(geometry)
                .putLong(name)
                .putLong(properties)
                .putLong(columns)
                .putInt(x)
                .putInt(y)
                .putInt(extent);
    }

    private static int microdegrees(double degrees) {
        return (int) Math.round(degrees * 1e6);
    }

    /** Returns the hash of the name, or of the properties if there is no name. */
    long description() {
        return name == 0 ? properties : name;
    }

    /** Returns whether both places have the same name or the same properties, which may be none. */
    boolean isDescribedLike(Place other) {
        return properties == other.properties || (name != 0 && name == other.name);
    }

    /**
     * Returns whether both places are surely the same: they are described alike and lie within about 100 m, or they
     * have the same details.
     */
    boolean isSameAs(Place other) {
        return (isNear(other) && isDescribedLike(other)) || hasDetailsOf(other);
    }

    /** Returns whether both places agree in their name and in at least two further properties. */
    boolean hasDetailsOf(Place other) {
        return name != 0 && properties == other.properties && Long.bitCount(columns) > 2;
    }

    /** Returns false if the place has no geometry or lies at 0, 0, which many files write for an unknown position. */
    boolean hasPosition() {
        return x != 0 || y != 0 || extent != 0;
    }

    /** Returns whether the centers are within about 100 m, or within half the extent of a larger geometry. */
    boolean isNear(Place other) {
        return Math.hypot(x - other.x, y - other.y) <= Math.max(1_000, extent / 2);
    }

    /** Returns whether both places have their geometry, their name or their properties in common. */
    boolean resembles(Place other) {
        return (geometry != 0 && geometry == other.geometry) || (description() != 0 && isDescribedLike(other));
    }
}
