package io.hereabouts.world.importing;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.record.JsonProperties;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A file to import that contains a JSON array of objects, plain or gzipped. The array may be nested in other objects,
 * as in GBFS and in the answers of CKAN; the largest array is read. Each object is treated like a row of CSV:
 *
 * <ul>
 *   <li>A nested member is a column such as {@code location.lat}. A nested member {@code value}, as in NGSI, gets the
 *       name of its object.
 *   <li>A GeoJSON geometry is one column, which contains its JSON.
 *   <li>The numbers of an array {@code coordinates} are the columns {@code coordinates.0} and {@code coordinates.1}.
 *       Any other pair of numbers is split in the same way.
 *   <li>Of a list of translations, as in GBFS 3, the first text is used.
 * </ul>
 *
 * @param layout the geometry columns; the CSV dialect is ignored
 * @param rules the rules that turn objects into entities
 */
public record JsonArrayFile(Path file, CsvLayout layout, ImportRules rules) implements LocalFile {

    private static final int MAX_COLUMNS = 2_000;

    /** The longest name of an object whose members become columns. Each of these columns repeats that name. */
    private static final int MAX_PARENT_LENGTH = 100;

    @Override
    public FeatureReader open(ReadProgress progress) throws IOException {
        List<String> path = JsonOutline.of(file, progress).arrayPath();
        InputStream in = CountedFile.open(file, progress);
        try {
            return new FeatureReader(new Elements(this, JsonMappers.PLAIN.createParser(in), path), rules);
        } catch (IOException | RuntimeException e) {
            in.close();
            throw e;
        }
    }

    /** Returns the columns of an element of the array, or null if it is no object. */
    private static @Nullable Map<String, String> columns(JsonNode element) {
        if (!element.isObject()) {
            return null;
        }
        Map<String, String> columns = new HashMap<>();
        if (element instanceof ObjectNode feature
                && feature.path("type").asText().equals("Feature")) {
            // The Feature belongs to a FeatureCollection within another document, as in the geofencing zones of GBFS.
            flatten("", feature.path("properties"), columns);
            feature.retain("id", "geometry");
        }
        flatten("", element, columns);
        return columns;
    }

    private RawFeature feature(String position, @Nullable Map<String, String> columns) {
        if (columns == null) {
            return RawFeature.bad(position, null, Map.of(), "expected an object");
        }
        return columns.size() > MAX_COLUMNS
                ? RawFeature.bad(position, null, Map.of(), "the object has more than " + MAX_COLUMNS + " members")
                : layout.feature(position, columns, rules.moving());
    }

    private static void flatten(String parent, JsonNode object, Map<String, String> columns) {
        Map<String, String> texts = JsonProperties.texts(object);
        for (Map.Entry<String, JsonNode> member : object.properties()) {
            if (columns.size() > MAX_COLUMNS) {
                return;
            }
            String name = member.getKey();
            JsonNode value = member.getValue();
            String column = parent.isEmpty() ? name : name.equals("value") ? parent : parent + "." + name;
            if (GeoJsonFeature.isFeatureOrGeometry(value)) {
                columns.put(column, value.toString());
            } else if (value.isObject() && column.length() <= MAX_PARENT_LENGTH) {
                flatten(column, value, columns);
            } else if ((name.equals("coordinates") || value.size() == 2)
                    && value.path(0).isNumber()
                    && value.path(1).isNumber()) {
                columns.put(column + ".0", JsonProperties.text(value.path(0)));
                columns.put(column + ".1", JsonProperties.text(value.path(1)));
            } else if (value.path(0).has("language") && value.path(0).has("text")) {
                columns.put(column, value.path(0).path("text").asText());
            } else if (texts.containsKey(name)) {
                columns.put(column, texts.get(name));
            }
        }
    }

    /** A source that keeps only one element of the array in memory at a time. */
    private static final class Elements implements RawFeature.Source {

        private final JsonArrayFile array;
        private final JsonParser parser;
        private final List<String> path;
        private long count;
        private boolean ended;

        Elements(JsonArrayFile array, JsonParser parser, List<String> path) {
            this.array = array;
            this.parser = parser;
            this.path = path;
        }

        @Override
        public @Nullable RawFeature next() throws IOException {
            try {
                if (!parser.hasCurrentToken() && count == 0) {
                    enter();
                }
                if (ended || parser.nextToken() == JsonToken.END_ARRAY) {
                    ended = true;
                    if (path.isEmpty() && parser.nextToken() != null) {
                        throw new IOException(array.file + ": unexpected content after the array");
                    }
                    return null;
                }
                count++;
                JsonLocation at = parser.currentTokenLocation();
                String position = "object " + count + " (line " + at.getLineNr() + ", column " + at.getColumnNr() + ")";
                return array.feature(position, columns(JsonMappers.PLAIN.readTree(parser)));
            } catch (JsonProcessingException e) {
                JsonLocation at = parser.currentLocation();
                throw new IOException(
                        array.file + ": malformed JSON at line " + at.getLineNr() + ", column " + at.getColumnNr()
                                + ": " + e.getOriginalMessage(),
                        e);
            }
        }

        /** Advances the parser to the start of the array. */
        private void enter() throws IOException {
            parser.nextToken();
            for (String name : path) {
                while (parser.nextToken() == JsonToken.FIELD_NAME
                        && !parser.currentName().equals(name)) {
                    parser.nextToken();
                    parser.skipChildren();
                }
                parser.nextToken();
            }
            if (parser.currentToken() != JsonToken.START_ARRAY) {
                throw new IOException(array.file + ": expected an array of objects");
            }
        }

        @Override
        public void close() throws IOException {
            parser.close();
        }
    }
}
