package io.hereabouts.world.importing;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.jspecify.annotations.Nullable;

/**
 * A CSV file to import (RFC 4180, with any separator), plain or gzipped. The file has a header, and each row is a
 * feature. All columns other than those of the geometry become properties.
 *
 * @param layout the geometry columns and the CSV dialect
 * @param rules the rules that turn rows into entities
 */
public record CsvFile(Path file, CsvLayout layout, ImportRules rules) implements LocalFile {

    private static final char BYTE_ORDER_MARK = '\uFEFF';
    private static final Pattern LINE_BREAK = Pattern.compile("\\r\\n?|\\n");

    @Override
    public FeatureReader open(ReadProgress progress) throws IOException {
        CountedFile bytes = new CountedFile(file, progress);
        Reader text = new BufferedReader(new InputStreamReader(
                bytes.content(),
                layout.encoding()
                        .newDecoder()
                        .onMalformedInput(CodingErrorAction.REPORT)
                        .onUnmappableCharacter(CodingErrorAction.REPORT)));
        try {
            text.mark(1);
            if (text.read() != BYTE_ORDER_MARK) {
                text.reset();
            }
            Rows rows = new Rows(this, text);
            rows.checkHeader();
            return new FeatureReader(rows, rules);
        } catch (IllegalArgumentException e) {
            text.close();
            throw new IOException(file + ", header: " + e.getMessage(), e);
        } catch (IOException e) {
            text.close();
            throw explained(e, 1);
        }
    }

    private IOException explained(IOException e, long line) {
        String problem = e instanceof CharacterCodingException || e.getCause() instanceof CharacterCodingException
                ? "bytes that are not " + layout.encoding() + ", try another encoding"
                : String.valueOf(e.getMessage());
        return new IOException(file + ", near line " + line + ": " + problem, e);
    }

    /** A source that reads the rows of the CSV file one at a time. */
    private static final class Rows implements RawFeature.Source {

        private final CsvFile csv;
        private final CSVParser parser;
        private final Iterator<CSVRecord> rows;

        Rows(CsvFile csv, Reader text) throws IOException {
            this.csv = csv;
            this.parser = CSVFormat.RFC4180
                    .builder()
                    .setDelimiter(csv.layout.separator())
                    .setHeader()
                    .setSkipHeaderRecord(true)
                    .setAllowMissingColumnNames(true)
                    .setIgnoreEmptyLines(true)
                    .get()
                    .parse(text);
            this.rows = parser.iterator();
        }

        void checkHeader() {
            List<String> names = parser.getHeaderNames();
            long first = firstLine(names);
            if (isRefused(first)) {
                throw new IllegalArgumentException(spansLines(first));
            }
            Set<String> seen = new HashSet<>();
            for (String name : names) {
                // Spreadsheets export unnamed columns. Their values are ignored, so blank names may repeat.
                if (!name.isBlank() && !seen.add(name)) {
                    throw new IllegalArgumentException("two columns are named '" + name + "'");
                }
            }
            for (String column : csv.layout.place().columns()) {
                if (!parser.getHeaderMap().containsKey(column)) {
                    throw new IllegalArgumentException(
                            "no column '" + column + "'; the columns are: " + String.join(", ", names));
                }
            }
        }

        @Override
        public @Nullable RawFeature next() throws IOException {
            long line = parser.getCurrentLineNumber() + 1;
            try {
                return rows.hasNext() ? feature(rows.next()) : null;
            } catch (UncheckedIOException e) {
                throw csv.explained(Objects.requireNonNull(e.getCause()), line);
            }
        }

        /**
         * Returns the line number at which the most recently parsed row begins. The parser reports only the last line
         * of a row, so the line breaks in the row's values are subtracted.
         */
        private long firstLine(List<String> values) {
            long line = parser.getCurrentLineNumber();
            for (String value : values) {
                if (value.indexOf('\n') >= 0 || value.indexOf('\r') >= 0) {
                    line -= LINE_BREAK.matcher(value).results().count();
                }
            }
            return line;
        }

        private boolean isRefused(long firstLine) {
            return firstLine < parser.getCurrentLineNumber() && !csv.layout.multiline();
        }

        private String spansLines(long first) {
            return "a quoted value spans lines " + first + " to " + parser.getCurrentLineNumber()
                    + "; close its quote, or allow that with --multiline";
        }

        private RawFeature feature(CSVRecord row) {
            long first = firstLine(row.toList());
            String position = "line " + first;
            if (isRefused(first)) {
                // Report no id. The quoted value may contain other rows, whose entities must not count as missing from
                // the file.
                return RawFeature.bad(position, null, Map.of(), spansLines(first));
            }
            if (row.size() != parser.getHeaderNames().size()) {
                // Report no columns. They may be shifted, so the value in the id column may not be the id.
                return RawFeature.bad(
                        position,
                        null,
                        Map.of(),
                        "row has " + row.size() + " columns, the header has "
                                + parser.getHeaderNames().size());
            }
            return csv.layout.feature(position, row.toMap(), csv.rules.moving());
        }

        @Override
        public void close() throws IOException {
            parser.close();
        }
    }
}
