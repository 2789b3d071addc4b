package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.table.DialectException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads one file, and converts each row within a window of event times into a {@link ReplayedReading}. Invalid rows
 * are passed to a listener and skipped. Not thread-safe.
 */
final class RowReader implements Readings {

    /** The rows among which {@link #checkZone} looks for the first valid row. */
    private static final int CHECKED_ROWS = 100;

    private final Path file;
    private final Listener listener;
    private final Map<String, String> ofName;
    private final RowMapper mapper;
    private final Rows rows;
    private final Deque<ReplayedReading> pending = new ArrayDeque<>();
    private long linesReported;

    /**
     * Opens a file.
     *
     * @throws DamagedFileException if not even the first line or track point can be read
     */
    RowReader(ReplayFile file, RowMapping mapping, EventWindow window, Listener listener) throws IOException {
        this.file = file.path();
        this.listener = listener;
        this.ofName = mapping.file().columns().of(file.path());
        this.mapper = new RowMapper(mapping, window, file.index(), String.join("/", ofName.values()));
        this.rows = file.rows().open();
    }

    /**
     * Returns the next valid row within the window, or null at the end of the file. If the rest of the file cannot be
     * read, reports that to the listener and returns null.
     *
     * @throws InvalidFileException if the file does not show how to read a number
     * @throws InterruptedIOException if the thread is interrupted
     */
    @Override
    public @Nullable ReplayedReading next() throws IOException {
        try {
            return nextReading();
        } catch (DamagedFileException e) {
            listener.damaged(file, rows.lastLine() + 1, e.problem());
            return null;
        }
    }

    /**
     * Reads up to the first valid row. The reader must not be used afterwards.
     *
     * @throws InvalidFileException if a row has a local time, and the mapping names no zone
     */
    void checkZone() throws IOException {
        for (int i = 0; i < CHECKED_ROWS && pending.isEmpty(); i++) {
            try {
                if (!advance()) {
                    return;
                }
                convert();
            } catch (BadLineException e) {
                if (mapper.needsZone()) {
                    throw new InvalidFileException(file, "line " + rows.line() + ": " + e.getMessage());
                }
            } catch (DamagedFileException e) {
                // The replay reports the damage when it gets there.
                return;
            }
        }
    }

    private @Nullable ReplayedReading nextReading() throws IOException {
        while (pending.isEmpty()) {
            if (!advance()) {
                rows.noteLines().forEach(line -> listener.warning(file, line, RowWarning.NO_DATA));
                return null;
            }
            // The interrupt flag is checked here, because skipping the rows outside the time window can take very long.
            if (Thread.interrupted()) {
                throw new InterruptedIOException("interrupted");
            }
            try {
                convert();
            } catch (BadLineException e) {
                listener.badLine(file, rows.line(), e, rows.text());
            }
        }
        return pending.remove();
    }

    private boolean advance() throws IOException {
        try {
            return rows.advance();
        } catch (IOException e) {
            throw unreadable(e);
        } finally {
            listener.lines(rows.linesRead() - linesReported);
            linesReported = rows.linesRead();
        }
    }

    private JsonNode json() throws BadLineException, IOException {
        try {
            return rows.json();
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    private IOException unreadable(IOException e) {
        // An interrupt closes the file, which must not be mistaken for damage.
        if (Thread.interrupted()) {
            return new InterruptedIOException("interrupted");
        }
        return e instanceof DialectException dialect
                ? ReplayFile.uncertain(file, dialect)
                : new DamagedFileException(
                        file, "cannot be read after line " + rows.lastLine() + ": " + e.getMessage());
    }

    /** Adds the readings of a row to the pending ones. A bad item throws after the other items have been added. */
    private void convert() throws BadLineException, IOException {
        JsonNode row = json();
        if (row instanceof ObjectNode object) {
            ofName.forEach(object::put);
        }
        RowMapper.Result result = mapper.map(new RowMapper.Row(
                rows.line(), rows.text().getBytes(StandardCharsets.UTF_8), row, MissingNode.getInstance()));
        pending.addAll(result.readings);
        result.outside.forEach(listener::outside);
        result.warnings.forEach(warning -> listener.warning(file, rows.line(), warning));
        if (result.problem != null) {
            throw result.problem;
        }
    }

    @Override
    public void close() throws IOException {
        rows.close();
    }

    /** Receives the outcome of each line that a reader reads. */
    interface Listener {

        Listener NONE = new Listener() {};

        /** Called for the lines that have been read since the last call, including headers and empty lines. */
        default void lines(long count) {}

        /** Called for each row that is skipped because its event time is outside the window. */
        default void outside(long eventTime) {}

        /** Called for each line that cannot be converted into a publication. */
        default void badLine(Path file, long line, BadLineException why, String text) throws IOException {}

        /** Called once for a file that cannot be read from this line on. */
        default void damaged(Path file, long line, String problem) throws IOException {}

        /** Called for each warning about a row. The row is still published. */
        default void warning(Path file, long line, RowWarning warning) {}
    }
}
