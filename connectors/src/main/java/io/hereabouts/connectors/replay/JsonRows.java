package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.connectors.replay.BadLineException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** The rows of NDJSON, or the track points of GPX. Not thread-safe. */
final class JsonRows implements Rows {

    private final Lines lines;
    private final JsonParser parser = new JsonParser();
    private final CharsetDecoder utf8 = StandardCharsets.UTF_8.newDecoder();
    private long linesRead;
    private String text = "";
    private boolean isUtf8;

    private JsonRows(Lines lines) {
        this.lines = lines;
    }

    static JsonRows open(Path file, LineFormat format) throws IOException {
        InputStream in = PackedFile.open(file);
        try {
            return new JsonRows(format == LineFormat.GPX ? GpxPoints.of(file, in) : ByteLines.of(in));
        } catch (IOException | RuntimeException e) {
            in.close();
            throw e;
        }
    }

    @Override
    public boolean advance() throws IOException {
        for (byte[] line = lines.next(); line != null; line = lines.next()) {
            linesRead++;
            decode(line);
            if (!text.isBlank() || lines.tooLong()) {
                return true;
            }
        }
        return false;
    }

    private void decode(byte[] line) {
        try {
            text = utf8.decode(ByteBuffer.wrap(line)).toString();
            isUtf8 = true;
        } catch (CharacterCodingException e) {
            text = new String(line, StandardCharsets.UTF_8);
            isUtf8 = false;
        }
        if (linesRead == 1 && text.startsWith("\uFEFF")) {
            text = text.substring(1);
        }
    }

    @Override
    public long line() {
        return lines.number();
    }

    @Override
    public long lastLine() {
        return lines.number();
    }

    @Override
    public long linesRead() {
        return linesRead;
    }

    @Override
    public String text() {
        return text;
    }

    @Override
    public JsonNode json() throws BadLineException {
        if (lines.tooLong()) {
            throw new BadLineException(
                    Kind.TOO_LONG, "line is longer than " + ByteLines.MAX_BYTES + " bytes, the rest is cut off");
        }
        if (!isUtf8) {
            throw new BadLineException(Kind.ENCODING, "is not UTF-8");
        }
        return parser.parse(text);
    }

    @Override
    public void close() throws IOException {
        lines.close();
    }
}
