package io.hereabouts.world.importing;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.table.ReferenceSystem;
import java.io.ByteArrayOutputStream;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A file to import that contains a sequence of GeoJSON Features, plain or gzipped. It is either a GeoJSON text sequence
 * (RFC 8142), in which the control character RS precedes each Feature, or it has one Feature per line. A malformed
 * Feature is reported as invalid, and reading continues with the next one.
 *
 * <p>In a file without RS, Features may span lines if the first Feature does. In that case, malformed JSON ends the
 * reading.
 *
 * @param rules the rules that turn features into entities
 */
public record GeoJsonSequence(Path file, ImportRules rules) implements LocalFile {

    private static final int RECORD_SEPARATOR = 0x1E;
    private static final int MAX_PREAMBLE_BYTES = 512 << 10;
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    /**
     * Returns true if the file begins with the record separator RS, a Feature or a geometry. Returns false for a
     * FeatureCollection, for any other content, and for a missing file.
     */
    public static boolean isSequence(Path file, ReadProgress progress) throws IOException {
        if (!Files.isRegularFile(file)) {
            return false;
        }
        try (InputStream in = CountedFile.open(file, progress)) {
            in.mark(1);
            if (in.read() == RECORD_SEPARATOR) {
                return true;
            }
            in.reset();
            return beginsWithFeature(in);
        }
    }

    /**
     * Returns true if the first JSON object is a Feature or a geometry. The first of the members {@code type},
     * {@code geometry} and {@code features} decides, because members may come in any order, and a FeatureCollection may
     * also have an id or properties.
     */
    private static boolean beginsWithFeature(InputStream in) throws IOException {
        try (JsonParser parser = JsonMappers.PLAIN.createParser(in)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                return false;
            }
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                String name = parser.currentName();
                parser.nextToken();
                switch (name) {
                    case "type" -> {
                        return parser.getText().equals("Feature") || GeoJsonFeature.isGeometry(parser.getText());
                    }
                    case "geometry" -> {
                        return true;
                    }
                    case "features" -> {
                        return false;
                    }
                    case "properties", "coordinates", "geometries" -> parser.skipChildren();
                    default -> {
                        if (!skipsIfSmall(parser)) {
                            return false;
                        }
                    }
                }
            }
            return false;
        } catch (JsonProcessingException | CharConversionException e) {
            return false;
        }
    }

    /** Skips the current value. Returns false if it is too large for a minor member of a Feature. */
    private static boolean skipsIfSmall(JsonParser parser) throws IOException {
        for (int depth = parser.currentToken().isStructStart() ? 1 : 0; depth > 0; ) {
            JsonToken token = parser.nextToken();
            depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
            if (parser.currentLocation().getByteOffset() > MAX_PREAMBLE_BYTES) {
                return false;
            }
        }
        return true;
    }

    @Override
    public FeatureReader open(ReadProgress progress) throws IOException {
        boolean prettyPrinted = isPrettyPrinted();
        InputStream in = CountedFile.open(file, progress);
        return new FeatureReader(prettyPrinted ? GeoJsonStream.ofFeatures(file, in) : new Records(in), rules);
    }

    /** Returns true if the file begins with a well-formed JSON value that spans several lines. */
    private boolean isPrettyPrinted() throws IOException {
        try (InputStream in = CountedFile.open(file, ReadProgress.NONE);
                JsonParser parser = JsonMappers.SINGLE_VALUE.createParser(in)) {
            parser.nextToken();
            int firstLine = parser.currentTokenLocation().getLineNr();
            return parser.skipChildren().currentTokenLocation().getLineNr() > firstLine;
        } catch (JsonProcessingException e) {
            return false;
        }
    }

    /**
     * A source that splits the file at each RS character or line end, and keeps only one record in memory at a time.
     */
    private static final class Records implements RawFeature.Source {

        private final InputStream in;
        private int separator = '\n';
        private long count;
        private long line = 1;
        private boolean ended;
        private boolean afterReturn;

        Records(InputStream in) throws IOException {
            this.in = in;
            in.mark(1);
            if (in.read() == RECORD_SEPARATOR) {
                separator = RECORD_SEPARATOR;
            } else {
                in.reset();
            }
        }

        @Override
        public @Nullable RawFeature next() throws IOException {
            while (!ended) {
                long begin = line;
                byte[] record = record();
                String position = "feature " + (count + 1) + " (line " + begin + ")";
                try {
                    String text = text(record);
                    if (!text.isBlank()) {
                        count++;
                        return feature(position, text);
                    }
                } catch (CharacterCodingException e) {
                    count++;
                    return RawFeature.bad(position, null, Map.of(), "not UTF-8");
                }
            }
            return null;
        }

        private static RawFeature feature(String position, String text) {
            try {
                JsonNode node = JsonMappers.SINGLE_VALUE.readTree(text);
                return GeoJsonFeature.read(position, node, ReferenceSystem.LON_LAT);
            } catch (JsonProcessingException e) {
                return RawFeature.bad(position, null, Map.of(), "malformed JSON: " + e.getOriginalMessage());
            }
        }

        private static String text(byte[] record) throws CharacterCodingException {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(record))
                    .toString();
            return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
        }

        private byte[] record() throws IOException {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            int b = read();
            for (; b >= 0 && b != separator; b = read()) {
                bytes.write(b);
                line += b == '\n' ? 1 : 0;
            }
            line += b == '\n' ? 1 : 0;
            ended = b < 0;
            return bytes.toByteArray();
        }

        /** Returns the next byte, with one line feed for each kind of line end. */
        private int read() throws IOException {
            int b = in.read();
            if (afterReturn && b == '\n') {
                b = in.read();
            }
            afterReturn = b == '\r';
            return afterReturn ? '\n' : b;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
