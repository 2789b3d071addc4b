package io.hereabouts.schemas.descriptor;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Stage;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKBReader;
import org.locationtech.jts.io.WKBWriter;

/**
 * An area on its way from the resolver to an edge: the length of a descriptor in four bytes, that descriptor in UTF-8,
 * and the references of its moving stage as a collection in WKB. An {@code ENTITY} geofence has no descriptor, and its
 * polygons as WKB. No state.
 */
public final class AreaCodec {

    private AreaCodec() {}

    /** The area of an {@code ENTITY} geofence. */
    public static ByteBuffer write(Polygons area) {
        return write("", area.geometry());
    }

    /** The area of the descriptor's moving stage, which has these references. */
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
     * Reads and indexes an area; the buffer is left as it is.
     *
     * @throws IllegalArgumentException if this class has not written it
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
            Stage stage = DescriptorParser.CANONICAL
                    .parse(new String(text, StandardCharsets.UTF_8))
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
