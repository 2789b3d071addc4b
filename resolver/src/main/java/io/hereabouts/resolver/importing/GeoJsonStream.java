package io.hereabouts.resolver.importing;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Goes through GeoJSON with a cursor; one feature at a time is in memory. For one thread. */
final class GeoJsonStream implements RawFeature.Source {

    private static final ObjectMapper JSON = new ObjectMapper().disable(JsonParser.Feature.AUTO_CLOSE_SOURCE);

    private final Path file;
    private final InputStream in;
    private final JsonParser parser;
    private long count;
    private boolean ended;

    private GeoJsonStream(Path file, InputStream in) throws IOException {
        this.file = file;
        this.in = in;
        this.parser = JSON.createParser(in);
    }

    /** Features that only white space separates. {@code file} is for messages. */
    static GeoJsonStream ofFeatures(Path file, InputStream in) throws IOException {
        return new GeoJsonStream(file, in);
    }

    /** A FeatureCollection. The caller closes {@code in} if this fails. */
    static GeoJsonStream ofCollection(Path file, InputStream in) throws IOException {
        GeoJsonStream stream = new GeoJsonStream(file, in);
        stream.enter();
        return stream;
    }

    /** True if the member {@code crs} of the older GeoJSON means what RFC 7946 prescribes. */
    static boolean isLonLat(JsonNode crs) {
        String name = crs.path("properties").path("name").asText();
        return crs.isNull() || name.endsWith("CRS84") || name.endsWith("4326");
    }

    /** For messages. */
    static String whyNotLonLat(JsonNode crs) {
        return "reference system '" + crs.path("properties").path("name").asText() + "' is not lon/lat WGS 84";
    }

    /** Moves into the list of features. */
    private void enter() throws IOException {
        if (token() != JsonToken.START_OBJECT) {
            throw malformed("expected a FeatureCollection");
        }
        if (!toFeatures()) {
            throw malformed(
                    token() == JsonToken.START_OBJECT
                            ? "the file looks like a log of JSON messages (NDJSON), not like GeoJSON. To replay it, begin with"
                                    + " 'hereabouts replay FILE --guess-mapping'."
                            : "expected a FeatureCollection, found no list 'features'");
        }
    }

    /** Moves to the next member {@code features}; false if there is none up to the end. */
    private boolean toFeatures() throws IOException {
        while (token() == JsonToken.FIELD_NAME) {
            String name = parser.currentName();
            JsonToken value = token();
            if (name.equals("features") && value == JsonToken.START_ARRAY) {
                return true;
            }
            if (name.equals("crs")) {
                checkReferenceSystem(tree());
            } else if (name.equals("type") && !parser.getText().equals("FeatureCollection")) {
                throw malformed("expected a FeatureCollection, found '" + parser.getText() + "'");
            } else {
                skip();
            }
        }
        return false;
    }

    private void checkReferenceSystem(JsonNode crs) throws IOException {
        if (!isLonLat(crs)) {
            throw malformed(whyNotLonLat(crs));
        }
    }

    @Override
    public @Nullable RawFeature next() throws IOException {
        if (ended) {
            return null;
        }
        JsonToken token = token();
        if (token == null) {
            return null;
        }
        if (token == JsonToken.END_ARRAY) {
            ended = true;
            if (toFeatures()) {
                throw malformed("a second list 'features'");
            }
            if (token() != null) {
                throw malformed("something follows the FeatureCollection");
            }
            return null;
        }
        count++;
        JsonLocation at = parser.currentTokenLocation();
        String position = "feature " + count + " (line " + at.getLineNr() + ", column " + at.getColumnNr() + ")";
        return GeoJsonFeature.read(position, tree());
    }

    private @Nullable JsonToken token() throws IOException {
        try {
            return parser.nextToken();
        } catch (JsonProcessingException e) {
            throw malformed(e);
        }
    }

    private JsonNode tree() throws IOException {
        try {
            return JSON.readTree(parser);
        } catch (JsonProcessingException e) {
            throw malformed(e);
        }
    }

    private void skip() throws IOException {
        try {
            parser.skipChildren();
        } catch (JsonProcessingException e) {
            throw malformed(e);
        }
    }

    private IOException malformed(JsonProcessingException e) {
        JsonLocation at = e.getLocation();
        String where = at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr();
        return new IOException(
                file + ": malformed JSON in feature " + count + where + ": " + e.getOriginalMessage(), e);
    }

    private IOException malformed(String problem) {
        JsonLocation at = parser.currentLocation();
        return new IOException(file + ", line " + at.getLineNr() + ": " + problem);
    }

    @Override
    public void close() throws IOException {
        parser.close();
        in.close();
    }
}
