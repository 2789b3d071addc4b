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
 * Writes messages as CSV, with a column for each field that the request names, or else for each field of any message.
 * In the latter case, the last column has the payloads that the other columns cannot hold, so no value is lost, even if
 * its field first arrives during the export.
 */
final class MessagesExport implements Export {

    private static final String REST = "payload";

    private final List<String> columns;
    private final CsvTable table;
    private final Set<String> fields = new LinkedHashSet<>();
    private final boolean hasAllFields;
    private boolean hasHeader;

    MessagesExport(JsonNode answer, CsvTable table) {
        this.columns = Listing.MESSAGES.columns(answer);
        this.table = table;
        answer.path("fields").forEach(field -> fields.add(field.asText()));
        this.hasAllFields = fields.isEmpty();
    }

    @Override
    public boolean needsSurvey() {
        return hasAllFields;
    }

    @Override
    public void survey(List<? extends JsonNode> items) {
        for (JsonNode item : items) {
            for (String field : PayloadCells.of(Listing.MESSAGES, item).fields().keySet()) {
                if (fields.size() < CsvTable.MAX_FIELDS && !field.equals(".")) {
                    fields.add(field);
                }
            }
        }
    }

    @Override
    public void write(List<? extends JsonNode> items) throws IOException {
        if (!hasHeader) {
            table.header(headings(), column -> columns.contains(column) && Listing.isTime(column));
            hasHeader = true;
        }
        for (JsonNode item : items) {
            PayloadCells payload = PayloadCells.of(Listing.MESSAGES, item);
            List<Cell> row = new ArrayList<>(columns.size() + fields.size() + 1);
            columns.forEach(column -> row.add(CsvTable.cell(item.path(column))));
            fields.forEach(field -> row.add(payload.cell(field)));
            if (hasAllFields) {
                boolean fits = !payload.hasRest()
                        && fields.containsAll(payload.fields().keySet());
                row.add(fits ? CsvTable.EMPTY : payload.whole());
            }
            table.row(row);
        }
    }

    /** A field such as {@code time} becomes {@code payload.time}, so that no two columns have the same name. */
    private List<String> headings() {
        List<String> headings = new ArrayList<>(columns);
        for (String field : fields) {
            String heading = field;
            if (columns.contains(field) || field.equals(REST)) {
                do {
                    heading = REST + "." + heading;
                } while (fields.contains(heading) || headings.contains(heading));
            }
            headings.add(field.equals(".") ? REST : heading);
        }
        if (hasAllFields) {
            headings.add(REST);
        }
        return headings;
    }

    @Override
    public void abandon(String reason) throws IOException {
        table.abandon(reason);
    }
}
