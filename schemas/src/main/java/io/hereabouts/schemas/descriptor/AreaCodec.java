package io.hereabouts.schemas.descriptor;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Stage;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKBReader;
import org.locationtech.jts.io.WKBWriter;

/**
 * Encodes and decodes an area that the resolver sends to an edge: the area of a moving stage, or of a geofence that
 * names an entity. Stateless.
 *
 * <p>The encoding is the length of a text in four bytes, the text in UTF-8, and a geometry in WKB:
 *
 * <ul>
 *   <li>for a moving stage, the descriptor and the collection of the stage's references;
 *   <li>for an {@code ENTITY} geofence, an empty text and the entity's polygons;
 *   <li>for {@code AROUND (id, metres)}, the geofence and the entity's geometry or position.
 * </ul>
 */
public final class AreaCodec {

    private static final String TEXT_PREFIX = "AREA:";

    private AreaCodec() {}

    /** Encodes the area of an {@code ENTITY} geofence for the field {@code geofence} of a publication, in Base64. */
    public static String writeText(Polygons area) {
        return TEXT_PREFIX + Base64.getEncoder().encodeToString(write(area).array());
    }

    /** Returns whether the geofence of a publication has the form of {@link #writeText}. */
    public static boolean isText(@Nullable String geofence) {
        return geofence != null && geofence.startsWith(TEXT_PREFIX);
    }

    /** Decodes the result of {@link #writeText}, as {@link #read} does. */
    public static Area readText(String text) {
        return read(ByteBuffer.wrap(Base64.getDecoder().decode(text.substring(TEXT_PREFIX.length()))));
    }

    /** Encodes the area of an {@code ENTITY} geofence. */
    public static ByteBuffer write(Polygons area) {
        return write("", area.geometry());
    }

    /** Encodes the area of a geofence around an entity that is at this geometry. */
    public static ByteBuffer write(Geofence.AroundEntity geofence, Geometry place) {
        return write(geofence.canonicalText(), place);
    }

    /** Encodes the area of a descriptor's moving stage, given the geometries of that stage's references. */
    public static ByteBuffer write(NeighborhoodDescriptor descriptor, List<Geometry> references) {
        return write(
                descriptor.canonicalText(),
                new GeometryFactory().createGeometryCollection(references.toArray(Geometry[]::new)));
    }

    private static ByteBuffer write(String descriptor, Geometry geometry) {
        byte[] text = descriptor.getBytes(StandardCharsets.UTF_8);
        byte[] wkb = new WKBWriter().write(geometry);
        return ByteBuffer.allocate(Integer.BYTES + text.length + wkb.length)
                .putInt(text.length)
                .put(text)
                .put(wkb)
                .flip();
    }

    /**
     * Decodes an area and builds its index. The position of the buffer is not changed.
     *
     * @throws IllegalArgumentException if the bytes are not a valid encoding
     */
    public static Area read(ByteBuffer bytes) {
        ByteBuffer in = bytes.duplicate();
        int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
        if (length < 0 || length > in.remaining()) {
            throw new IllegalArgumentException("is truncated");
        }
        byte[] text = new byte[length];
        byte[] wkb = new byte[in.remaining() - length];
        in.get(text).get(wkb);
        try {
            Geometry geometry = new WKBReader().read(wkb);
            if (length == 0) {
                return new Polygons(geometry);
            }
            String definition = new String(text, StandardCharsets.UTF_8);
            if (Geofence.Resolved.ofCanonical(definition).orElse(null) instanceof Geofence.AroundEntity around) {
                if (geometry.isEmpty()) {
                    throw new IllegalArgumentException("has no geometry");
                }
                return around.at(geometry);
            }
            Stage stage = DescriptorParser.CANONICAL
                    .parse(definition)
                    .movingStage()
                    .orElseThrow(() -> new IllegalArgumentException("has no moving stage"));
            return new StageArea(
                    stage.where(),
                    stage.match(),
                    IntStream.range(0, geometry.getNumGeometries())
                            .mapToObj(geometry::getGeometryN)
                            .toList());
        } catch (ParseException | InvalidDescriptorException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }
}
