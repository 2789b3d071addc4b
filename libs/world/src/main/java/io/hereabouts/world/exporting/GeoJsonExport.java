package io.hereabouts.world.exporting;

import com.fasterxml.jackson.core.JsonGenerator;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.Closeable;
import java.io.IOException;
import java.io.StringWriter;
import java.io.Writer;
import java.util.Map;

/**
 * A writer of entities as GeoJSON Features (RFC 7946), one Feature per line. Each Feature has the entity's id, geometry
 * and properties, and a list property {@code categories}. Coordinates are not rounded, so that an import reads exactly
 * what was exported. Not thread-safe.
 */
public final class GeoJsonExport implements Closeable {

    /** The format in which the Features are combined into one file. */
    public enum Form {
        /** A single GeoJSON FeatureCollection. */
        COLLECTION,
        /** A GeoJSON text sequence (RFC 8142), in which a record separator precedes each Feature. */
        SEQUENCE
    }

    private static final char RECORD_SEPARATOR = 0x1E;

    private final Writer out;
    private final Form form;
    private boolean begun;

    /** Creates an export that writes to {@code out}. Closing the export closes {@code out} too. */
    public GeoJsonExport(Writer out, Form form) {
        this.out = out;
        this.form = form;
    }

    /** Appends the entity as a Feature. An entity without a geometry is written with the geometry {@code null}. */
    public void write(PhysicalEntity entity) throws IOException {
        writeFeature(feature(entity));
    }

    /** Appends a result of {@link #feature}. */
    void writeFeature(String feature) throws IOException {
        if (form == Form.SEQUENCE) {
            out.write(RECORD_SEPARATOR + feature + "\n");
            return;
        }
        begin();
        out.write((begun ? ",\n" : "\n") + feature);
        begun = true;
    }

    private void begin() throws IOException {
        if (!begun) {
            out.write("{\"type\":\"FeatureCollection\",\"features\":[");
        }
    }

    static String feature(PhysicalEntity entity) throws IOException {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JsonMappers.PLAIN.createGenerator(text)) {
            json.writeStartObject();
            json.writeStringField("type", "Feature");
            json.writeStringField("id", entity.id().value());
            json.writeFieldName("properties");
            json.writeStartObject();
            json.writeArrayFieldStart(EntityProperties.CATEGORIES);
            for (Category category : entity.categories()) {
                json.writeString(category.path());
            }
            json.writeEndArray();
            for (Map.Entry<String, String> property :
                    entity.properties().sorted().entrySet()) {
                json.writeStringField(property.getKey(), property.getValue());
            }
            json.writeEndObject();
            json.writeFieldName("geometry");
            if (entity.hasGeometry()) {
                GeometryCodec.writeGeoJson(entity.geometry(), json);
            } else {
                json.writeNull();
            }
            json.writeEndObject();
        }
        return text.toString();
    }

    /** Writes the end of the FeatureCollection, if that is the format, and closes the underlying writer. */
    @Override
    public void close() throws IOException {
        try (out) {
            if (form == Form.COLLECTION) {
                begin();
                out.write("\n]}\n");
            }
        }
    }
}
