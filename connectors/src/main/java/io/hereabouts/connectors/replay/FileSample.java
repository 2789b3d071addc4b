package io.hereabouts.connectors.replay;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.table.JsonColumns;
import io.hereabouts.table.Table;
import io.hereabouts.table.TableDialect;
import io.hereabouts.table.TableReader;
import io.hereabouts.table.TableRow;
import io.hereabouts.table.TableSample;
import io.hereabouts.table.TimeGuess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The first rows of a table or of NDJSON, from which a mapping is guessed. Immutable.
 *
 * @param table null for NDJSON
 */
record FileSample(Path file, @Nullable Table table, TableSample rows) {

    private static final Pattern FEATURE_COLLECTION = Pattern.compile("\\s*+\\{[^{]{0,500}\"FeatureCollection\"");
    private static final Pattern JSON_ARRAY = Pattern.compile("\\s*+\\[\\s*+\\{");

    /** An object, which may follow comments or the start of a Markdown block. These become bad lines. */
    private static final Pattern JSON_LINE = Pattern.compile("(?:\\s*+(?:#|//|```).*+)*+\\s*+\\{");

    private interface Cells {
        /** Returns the next row by column, which is empty for a bad row. Returns null at the end of the file. */
        @Nullable
        Map<String, String> next() throws IOException;
    }

    /** Reads the first rows of a file, whose format is recognized by its content. */
    static FileSample of(Path file, TableDialect given) throws IOException {
        ReplayFile.refuseOtherFormat(file);
        if (!Table.isWorkbook(file)) {
            try (InputStream in = PackedFile.open(file)) {
                String head = new String(in.readNBytes(TableSample.MAX_BYTES), UTF_8).replace("\uFEFF", "");
                if (FEATURE_COLLECTION.matcher(head).lookingAt()) {
                    throw new InvalidFileException(
                            file,
                            "is GeoJSON; load its places with 'hereabouts world import', or write one feature on"
                                    + " each line with: jq -c '.features[]'");
                }
                if (JSON_LINE.matcher(head).lookingAt()) {
                    return new FileSample(file, null, jsonSample(head));
                }
                if (JSON_ARRAY.matcher(head).lookingAt()) {
                    throw new InvalidFileException(
                            file, "is a JSON array, expected one object on each line; convert it with: jq -c '.[]'");
                }
            }
        }
        Table table = ReplayFile.table(file, given);
        return new FileSample(file, table, table.sample());
    }

    boolean isJson() {
        return table == null;
    }

    private static TableSample jsonSample(String text) {
        Set<String> columns = new LinkedHashSet<>();
        List<Map<String, String>> rows = new ArrayList<>();
        for (String line : text.lines().limit(TableSample.MAX_ROWS).toList()) {
            Map<String, String> row = jsonRow(line);
            if (!row.isEmpty()) {
                columns.addAll(row.keySet());
                rows.add(row);
            }
        }
        return new TableSample(List.copyOf(columns), rows);
    }

    private static Map<String, String> jsonRow(String line) {
        try {
            return JsonColumns.row(new JsonParser().parse(line));
        } catch (BadLineException e) {
            // The replay will report this line, and the other lines are enough for a guess.
            return Map.of();
        }
    }

    /** Reads the whole file, or up to the first date that shows whether the day or the month comes first. */
    TimeGuess settle(TimeGuess time) throws IOException {
        if (table == null) {
            try (JsonRows lines = JsonRows.open(file, LineFormat.NDJSON)) {
                return settle(time, () -> lines.advance() ? jsonRow(lines.text()) : null);
            }
        }
        try (TableReader reader = table.open()) {
            return settle(time, () -> {
                TableRow row = reader.next();
                return row == null ? null : row.toMap();
            });
        }
    }

    private static TimeGuess settle(TimeGuess time, Cells cells) throws IOException {
        try {
            return time.settledBy(Stream.generate(() -> nextTime(time, cells))
                    .takeWhile(Objects::nonNull)
                    .iterator());
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static @Nullable String nextTime(TimeGuess time, Cells cells) {
        try {
            Map<String, String> row = cells.next();
            return row == null ? null : time.text(column -> row.getOrDefault(column, ""));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
