package io.hereabouts.table;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads CSV with a header (RFC 4180, with any separator), one row at a time. A byte order mark and empty lines are
 * skipped, and a quoted value may span lines. Not thread-safe.
 */
public final class CsvReader implements Closeable {

    /** The deviation from RFC 4180 that a reader accepts. */
    public enum Tolerance {
        NONE,
        /** Spaces around a value are removed, also outside its quotes. */
        SURROUNDING_SPACES,
        /** A quote need not be closed, and text may follow a closing quote. No text is then malformed. */
        BROKEN_QUOTES
    }

    private static final char BYTE_ORDER_MARK = '\uFEFF';
    private static final Pattern LINE_BREAK = Pattern.compile("\\r\\n?|\\n");

    private final BufferedReader text;
    private final CSVParser parser;
    private final Iterator<CSVRecord> records;
    private @Nullable List<String> header;
    private List<String> values = List.of();

    /** Creates a reader, which reads nothing yet. Closing the reader closes {@code text}. */
    public CsvReader(Reader text, char separator, Tolerance tolerance) throws IOException {
        this.text = new BufferedReader(text);
        this.parser = CSVFormat.RFC4180
                .builder()
                .setDelimiter(separator)
                .setIgnoreEmptyLines(true)
                .setIgnoreSurroundingSpaces(tolerance == Tolerance.SURROUNDING_SPACES)
                .setTrailingData(tolerance == Tolerance.BROKEN_QUOTES)
                .setLenientEof(tolerance == Tolerance.BROKEN_QUOTES)
                .get()
                .parse(this.text);
        this.records = parser.iterator();
    }

    /** Returns the names of the columns, which may be blank or repeat. The list is empty if the text is empty. */
    public List<String> header() throws IOException {
        if (header == null) {
            text.mark(1);
            if (text.read() != BYTE_ORDER_MARK) {
                text.reset();
            }
            header = advance() ? values : List.of();
        }
        return header;
    }

    /**
     * Returns the values of the next row by column, in a map that the caller may modify, or null at the end. A row that
     * is too short lacks its last columns, and a row that is too long loses its last values; see {@link #width}.
     *
     * @throws IOException if the text cannot be read or is malformed
     */
    public @Nullable Map<String, String> next() throws IOException {
        List<String> columns = header();
        if (!advance()) {
            return null;
        }
        Map<String, String> row = new LinkedHashMap<>();
        for (int i = 0; i < Math.min(columns.size(), values.size()); i++) {
            row.put(columns.get(i), values.get(i));
        }
        return row;
    }

    private boolean advance() throws IOException {
        try {
            if (!records.hasNext()) {
                return false;
            }
            values = records.next().toList();
            return true;
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /** Returns the number of values in the row that was read last. */
    public int width() {
        return values.size();
    }

    /** Returns the number of the line, starting at 1, in which the row or header that was read last begins. */
    public long firstLine() {
        // The parser reports only the last line of a row, so the line breaks in the row's values are subtracted.
        long line = lastLine();
        for (String value : values) {
            if (value.indexOf('\n') >= 0 || value.indexOf('\r') >= 0) {
                line -= LINE_BREAK.matcher(value).results().count();
            }
        }
        return line;
    }

    /** Returns the number of the line in which the row or header that was read last ends, or 0 before the header. */
    public long lastLine() {
        return parser.getCurrentLineNumber();
    }

    @Override
    public void close() throws IOException {
        parser.close();
    }
}
