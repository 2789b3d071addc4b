package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.connectors.replay.BadLineException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads one file, and converts each row within a window of event times into a {@link ReplayedReading}. Invalid lines
 * are passed to a listener and skipped. Not thread-safe.
 */
final class RowReader implements Readings {

    /** The lines among which {@link #checkZone} looks for the first valid row. */
    private static final int CHECKED_LINES = 100;

    private final Path file;
    private final Lines lines;
    private final RowMapping mapping;
    private final Listener listener;
    private final Charset encoding;
    private final CharsetDecoder decoder;
    private final Map<String, String> ofName;
    private final RowMapper mapper;
    private final LineParser parser;
    private final Deque<ReplayedReading> pending = new ArrayDeque<>();

    private RowReader(Path file, int index, Lines lines, RowMapping mapping, EventWindow window, Listener listener)
            throws IOException {
        this.file = file;
        this.lines = lines;
        this.mapping = mapping;
        this.listener = listener;
        this.encoding = mapping.file().encodingOf(file);
        this.decoder = encoding.newDecoder()
                .onMalformedInput(CodingErrorAction.REPORT)
                .onUnmappableCharacter(CodingErrorAction.REPORT);
        this.ofName = mapping.file().columns().of(file);
        this.mapper = new RowMapper(mapping, window, index, String.join("/", ofName.values()));
        this.parser = parser();
    }

    /**
     * Opens a file, and reads its header if it has one.
     *
     * @param index the position of the file among the replayed files
     * @throws DamagedFileException if not even the first line or track point can be read
     * @throws InvalidFileException if a CSV file lacks a column that the mapping needs
     */
    static RowReader open(Path file, int index, RowMapping mapping, EventWindow window, Listener listener)
            throws IOException {
        InputStream in = PackedFile.open(file);
        try {
            Lines lines = mapping.file().formatOf(file) == LineFormat.GPX ? GpxPoints.of(file, in) : ByteLines.of(in);
            return new RowReader(file, index, lines, mapping, window, listener);
        } catch (IOException | RuntimeException e) {
            in.close();
            throw e;
        }
    }

    private LineParser parser() throws IOException {
        if (mapping.file().formatOf(file) != LineFormat.CSV) {
            return new JsonParser();
        }
        CsvFormat csv = mapping.file().csv();
        try {
            return new CsvParser(csv, csv.header().isEmpty() ? firstLine() : csv.header(), mapping.columns());
        } catch (IllegalArgumentException e) {
            throw new InvalidFileException(file, String.valueOf(e.getMessage()));
        }
    }

    private List<String> firstLine() throws IOException {
        byte[] first = read();
        if (first == null) {
            throw new DamagedFileException(file, "is empty, expected a line with the names of the columns");
        }
        try {
            return mapping.file().csv().splitter().split(text(first));
        } catch (BadLineException e) {
            throw new InvalidFileException(file, "line 1: " + e.getMessage());
        }
    }

    /**
     * Returns the next valid row within the window, or null at the end of the file. If the rest of the file cannot be
     * read, reports that to the listener and returns null.
     *
     * @throws InterruptedIOException if the thread is interrupted
     */
    @Override
    public @Nullable ReplayedReading next() throws IOException {
        try {
            return nextReading();
        } catch (DamagedFileException e) {
            listener.damaged(file, lines.number() + 1, e.problem());
            return null;
        }
    }

    /**
     * Reads up to the first valid row. The reader must not be used afterwards.
     *
     * @throws InvalidFileException if a row has a local time, and the mapping names no zone
     */
    void checkZone() throws IOException {
        while (pending.isEmpty() && lines.number() < CHECKED_LINES) {
            try {
                byte[] line = read();
                if (line == null) {
                    return;
                }
                convert(line);
            } catch (BadLineException e) {
                if (mapper.needsZone()) {
                    throw new InvalidFileException(file, "line " + lines.number() + ": " + e.getMessage());
                }
            } catch (DamagedFileException e) {
                // The replay reports the damage when it gets there.
                return;
            }
        }
    }

    private @Nullable ReplayedReading nextReading() throws IOException {
        while (pending.isEmpty()) {
            byte[] line = read();
            if (line == null) {
                return null;
            }
            // The interrupt flag is checked here, because skipping the rows outside the time window can take very long.
            if (Thread.interrupted()) {
                throw new InterruptedIOException("interrupted");
            }
            if (line.length == 0) {
                continue;
            }
            try {
                convert(line);
            } catch (BadLineException e) {
                listener.badLine(file, encoding, lines.number(), e, line);
            }
        }
        return pending.remove();
    }

    private byte @Nullable [] read() throws IOException {
        try {
            byte[] line = lines.next();
            if (line != null) {
                listener.line();
            }
            return line;
        } catch (IOException e) {
            // An interrupt closes the file, which must not be mistaken for damage.
            if (Thread.interrupted()) {
                throw new InterruptedIOException("interrupted");
            }
            throw new DamagedFileException(file, "cannot be read after line " + lines.number() + ": " + e.getMessage());
        }
    }

    /** Adds the readings of a line to the pending ones. A bad item throws after the other items have been added. */
    private void convert(byte[] line) throws BadLineException {
        if (lines.tooLong()) {
            throw new BadLineException(
                    Kind.TOO_LONG, "line is longer than " + ByteLines.MAX_BYTES + " bytes, the rest is cut off");
        }
        String text = text(line);
        JsonNode row = parser.parse(text);
        if (row instanceof ObjectNode object) {
            ofName.forEach(object::put);
        }
        RowMapper.Result result = mapper.map(new RowMapper.Row(
                lines.number(), text.getBytes(StandardCharsets.UTF_8), row, MissingNode.getInstance()));
        pending.addAll(result.readings);
        result.outside.forEach(listener::outside);
        result.warnings.forEach(warning -> listener.warning(file, lines.number(), warning));
        if (result.problem != null) {
            throw result.problem;
        }
    }

    private String text(byte[] line) throws BadLineException {
        boolean mark = lines.number() == 1
                && encoding.equals(StandardCharsets.UTF_8)
                && line.length >= 3
                && line[0] == (byte) 0xef
                && line[1] == (byte) 0xbb
                && line[2] == (byte) 0xbf;
        try {
            return decoder.decode(ByteBuffer.wrap(line, mark ? 3 : 0, line.length - (mark ? 3 : 0)))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new BadLineException(Kind.ENCODING, "is not " + encoding);
        }
    }

    @Override
    public void close() throws IOException {
        lines.close();
    }

    /** Receives the outcome of each line that a reader reads. */
    interface Listener {

        Listener NONE = new Listener() {};

        /** Called for every line, including headers and empty lines. */
        default void line() {}

        /** Called for each row that is skipped because its event time is outside the window. */
        default void outside(long eventTime) {}

        /** Called for each line that cannot be converted into a publication. */
        default void badLine(Path file, Charset encoding, long line, BadLineException why, byte[] text)
                throws IOException {}

        /** Called once for a file that cannot be read from this line on. */
        default void damaged(Path file, long line, String problem) throws IOException {}

        /** Called for each warning about a row. The row is still published. */
        default void warning(Path file, long line, RowWarning warning) {}
    }
}
