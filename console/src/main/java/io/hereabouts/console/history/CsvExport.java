package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.export.Export;
import io.hereabouts.table.CsvWriter.Cell;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Writes a list as CSV (RFC 4180). A track also gets a column for each field in the JSON payloads of its first page,
 * such as {@code payload.engine.rpm}. The column {@code payload} always has the whole payload.
 */
final class CsvExport implements Export {

    private static final int MAX_FIELDS = 100;

    private final Listing listing;
    private final List<String> columns;
    private final CsvTable table;
    private final Set<String> fields = new LinkedHashSet<>();
    private boolean hasHeader;

    CsvExport(Listing listing, List<String> columns, CsvTable table) {
        this.listing = listing;
        this.columns = columns;
        this.table = table;
    }

    @Override
    public void write(List<? extends JsonNode> items) throws IOException {
        if (!hasHeader) {
            for (JsonNode item : items) {
                PayloadCells.of(listing, item).fields().keySet().stream()
                        .takeWhile(_ -> fields.size() < MAX_FIELDS)
                        .forEach(fields::add);
            }
            List<String> headings = new ArrayList<>(columns);
            fields.forEach(field -> headings.add("payload." + field));
            table.header(headings, Listing::isTime);
            hasHeader = true;
        }
        for (JsonNode item : items) {
            PayloadCells payload = PayloadCells.of(listing, item);
            List<Cell> row = new ArrayList<>();
            columns.forEach(column ->
                    row.add(column.equals("payload") ? payload.whole() : CsvTable.cell(listing.cell(item, column))));
            fields.forEach(field -> row.add(payload.fields().getOrDefault(field, CsvTable.EMPTY)));
            table.row(row);
        }
    }

    @Override
    public void abandon(String reason) throws IOException {
        table.abandon(reason);
    }
}
