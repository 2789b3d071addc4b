package io.hereabouts.console.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.table.CsvWriter;
import io.hereabouts.table.CsvWriter.Cell;
import java.io.IOException;
import java.io.Writer;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A CSV file of JSON values. A spreadsheet does not recognize a time in ISO 8601, so the format {@code excel-csv} has
 * local times such as {@code 2024-03-04 10:00:00}, and names their time zone in the heading. Not thread-safe.
 */
public final class CsvTable {

    /** The most columns that the fields of payloads can cause. */
    public static final int MAX_FIELDS = 1_000;

    public static final Cell EMPTY = new Cell.Text("");

    private static final DateTimeFormatter LOCAL = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

    private final CsvWriter csv;
    private final @Nullable ZoneId zone;

    private CsvTable(CsvWriter csv, @Nullable ZoneId zone) {
        this.csv = csv;
        this.zone = zone;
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

    public String heading(String column, boolean isTime) {
        return isTime && zone != null ? column + " (" + (zone.equals(ZoneOffset.UTC) ? "UTC" : zone) + ")" : column;
    }

    public Cell cell(JsonNode value, boolean isTime) {
        if (isTime && zone != null && value.isTextual()) {
            return new Cell.Text(LOCAL.format(Instant.parse(value.asText()).atZone(zone)));
        }
        return cell(value.asText(""), value.isNumber());
    }

    public static Cell cell(String value, boolean isNumber) {
        return isNumber ? new Cell.Numeral(value) : new Cell.Text(value);
    }

    public void header(List<String> headings) throws IOException {
        csv.header(headings);
    }

    public void row(List<Cell> cells) throws IOException {
        csv.row(cells);
    }

    /** Ends the file with a line that says that rows are missing. */
    public void abandon(String reason) throws IOException {
        csv.row(List.of(new Cell.Text("ERROR: this file is incomplete: " + reason)));
    }
}
