package io.hereabouts.console.export;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.table.CsvWriter;
import io.hereabouts.table.CsvWriter.Cell;
import java.io.IOException;
import java.io.Writer;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A CSV file of JSON values. A spreadsheet does not recognize a time in ISO 8601, so the format {@code excel-csv} has
 * local times such as {@code 2024-03-04 10:00:00}, and names their time zone in the heading. Where the clocks go back,
 * a local time has two meanings, so each row ends with the UTC offsets of its times, in hours. An offset in the time's
 * own cell would make that cell a text, which a spreadsheet omits from its sums by day. Not thread-safe.
 */
public final class CsvTable {

    /** The most columns that the fields of payloads can cause. */
    public static final int MAX_FIELDS = 1_000;

    public static final Cell EMPTY = new Cell.Text("");

    private static final DateTimeFormatter LOCAL = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

    private final CsvWriter csv;
    private final @Nullable ZoneId zone;
    private final boolean hasOffsets;

    /** The indexes of the columns whose times are converted to the zone. */
    private final List<Integer> localTimes = new ArrayList<>();

    private CsvTable(CsvWriter csv, @Nullable ZoneId zone) {
        this.csv = csv;
        this.zone = zone;
        this.hasOffsets = zone != null && !zone.getRules().isFixedOffset();
    }

    /**
     * Starts a file. The caller flushes and closes {@code out}.
     *
     * @param format {@code csv} or {@code excel-csv}
     * @param zone the time zone of {@code excel-csv}
     */
    public static CsvTable of(String format, Writer out, ZoneId zone) throws IOException {
        return format.equals("excel-csv")
                ? new CsvTable(CsvWriter.forSpreadsheet(out), zone)
                : new CsvTable(CsvWriter.forProgram(out), null);
    }

    public static Cell cell(JsonNode value) {
        return cell(value.asText(""), value.isNumber());
    }

    public static Cell cell(String value, boolean isNumber) {
        return isNumber ? new Cell.Numeral(value) : new Cell.Text(value);
    }

    /** @param isTime tells the columns whose cells are times in ISO 8601, or are empty */
    public void header(List<String> columns, Predicate<String> isTime) throws IOException {
        List<String> headings = new ArrayList<>(columns);
        for (int i = 0; i < columns.size(); i++) {
            String column = columns.get(i);
            if (zone != null && isTime.test(column)) {
                localTimes.add(i);
                headings.set(i, column + " (" + (zone.equals(ZoneOffset.UTC) ? "UTC" : zone) + ")");
                if (hasOffsets) {
                    headings.add(column + " (UTC offset)");
                }
            }
        }
        csv.header(headings);
    }

    /** Writes a cell for each column of the {@link #header}. */
    public void row(List<Cell> cells) throws IOException {
        List<Cell> row = new ArrayList<>(cells);
        for (int i : localTimes) {
            Cell offset = EMPTY;
            if (cells.get(i) instanceof Cell.Text(String text) && !text.isEmpty()) {
                ZonedDateTime time = Instant.parse(text).atZone(requireNonNull(zone));
                row.set(i, new Cell.Text(LOCAL.format(time)));
                offset = new Cell.Numeral(Decimals.format(time.getOffset().getTotalSeconds() / 3_600.0));
            }
            if (hasOffsets) {
                row.add(offset);
            }
        }
        csv.row(row);
    }

    /** Ends the file with a line that says that rows are missing. */
    public void abandon(String reason) throws IOException {
        csv.row(List.of(new Cell.Text("ERROR: this file is incomplete: " + reason)));
    }
}
