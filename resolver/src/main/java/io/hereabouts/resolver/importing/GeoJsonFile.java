package io.hereabouts.resolver.importing;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A GeoJSON FeatureCollection (RFC 7946), plain or gzipped. Coordinates are lon/lat WGS 84; a {@code crs} member of the
 * older GeoJSON that says otherwise is refused.
 *
 * @param file where it is
 * @param rules how its features become entities
 */
public record GeoJsonFile(Path file, ImportRules rules) implements LocalFile {

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * True if the file is in another format, or GeoJSON in another reference system. False if it is missing, empty or
     * malformed JSON, which {@link #open} reports.
     */
    public static boolean isSomethingElse(Path file, ReadProgress progress) throws IOException {
        if (!Files.isRegularFile(file)) {
            return Files.isDirectory(file);
        }
        boolean json = false;
        try (InputStream in = new CountedFile(file, progress).content();
                JsonParser parser = JSON.createParser(in)) {
            JsonToken first = parser.nextToken();
            json = first == null || first.isStructStart();
            return !json || hasForeignMember(parser);
        } catch (JsonProcessingException | CharConversionException e) {
            return !json;
        }
    }

    /** Looks before the features for a member of TopoJSON or Esri JSON, or another reference system. */
    private static boolean hasForeignMember(JsonParser parser) throws IOException {
        while (parser.nextToken() == JsonToken.FIELD_NAME
                && !parser.currentName().equals("features")) {
            String name = parser.currentName();
            parser.nextToken();
            String value = parser.getText();
            if (name.equals("arcs")
                    || (name.equals("geometryType") && value.startsWith("esri"))
                    || (name.equals("type") && value.equals("Topology"))
                    || (name.equals("crs") && !GeoJsonStream.isLonLat(JSON.readTree(parser)))) {
                return true;
            }
            parser.skipChildren();
        }
        return false;
    }

    @Override
    public FeatureReader open(ReadProgress progress) throws IOException {
        InputStream in = new CountedFile(file, progress).content();
        try {
            return new FeatureReader(GeoJsonStream.ofCollection(file, in), rules);
        } catch (IOException e) {
            in.close();
            throw e;
        }
    }
}
