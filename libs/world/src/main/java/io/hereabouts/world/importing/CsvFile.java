package io.hereabouts.world.importing;

import io.hereabouts.table.CsvReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A CSV file to import (RFC 4180, with any separator), plain or gzipped. The file has a header, and each row is a
 * feature. All columns other than those of the geometry become properties.
 *
 * @param layout the geometry columns and the CSV dialect
 * @param rules the rules that turn rows into entities
 */
public record CsvFile(Path file, CsvLayout layout, ImportRules rules) implements LocalFile {

    @Override
    public FeatureReader open(ReadProgress progress) throws IOException {
        // Unlike a charset, a decoder reports malformed bytes and does not replace them.
        Reader text = new InputStreamReader(
                CountedFile.open(file, progress), layout.encoding().newDecoder());
        try {
            Rows rows = new Rows(this, new CsvReader(text, layout.separator(), CsvReader.Tolerance.NONE));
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

    private record Rows(CsvFile csv, CsvReader reader) implements RawFeature.Source {

        void checkHeader() throws IOException {
            List<String> names = reader.header();
            if (spansLinesUnexpectedly()) {
                throw new IllegalArgumentException(multilineProblem());
            }
            Set<String> seen = new HashSet<>();
            for (String name : names) {
                // Spreadsheets export unnamed columns. Their values are ignored, so blank names may repeat.
                if (!name.isBlank() && !seen.add(name)) {
                    throw new IllegalArgumentException("two columns are named '" + name + "'");
                }
            }
            for (String column : csv.layout.place().columns()) {
                if (!names.contains(column)) {
                    throw new IllegalArgumentException(
                            "no column '" + column + "'; the columns are: " + String.join(", ", names));
                }
            }
        }

        @Override
        public @Nullable RawFeature next() throws IOException {
            long line = reader.lastLine() + 1;
            try {
                Map<String, String> row = reader.next();
                return row == null ? null : feature(row);
            } catch (IOException e) {
                throw csv.explained(e, line);
            }
        }

        private RawFeature feature(Map<String, String> row) throws IOException {
            String position = "line " + reader.firstLine();
            if (spansLinesUnexpectedly()) {
                // Report no id. The quoted value may contain other rows, whose entities must not count as missing from
                // the file.
                return RawFeature.bad(position, null, Map.of(), multilineProblem());
            }
            int columns = reader.header().size();
            if (reader.width() != columns) {
                // Report no columns. They may be shifted, so the value in the id column may not be the id.
                return RawFeature.bad(
                        position, null, Map.of(), "row has " + reader.width() + " columns, the header has " + columns);
            }
            return csv.layout.feature(position, row, csv.rules.moving());
        }

        private boolean spansLinesUnexpectedly() {
            return !csv.layout.multiline() && reader.firstLine() < reader.lastLine();
        }

        private String multilineProblem() {
            return "a quoted value spans lines " + reader.firstLine() + " to " + reader.lastLine()
                    + "; close its quote, or allow that with --multiline";
        }

        @Override
        public void close() throws IOException {
            reader.close();
        }
    }
}
