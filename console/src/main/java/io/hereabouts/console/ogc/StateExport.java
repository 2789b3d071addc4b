package io.hereabouts.console.ogc;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.export.Export;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.table.CsvWriter.Cell;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.locationtech.jts.geom.Point;

/**
 * Writes the Features of {@code /api/state} as CSV, with the columns of the GIS layer {@code state}. The last column,
 * {@code other}, has the fields without a column as JSON, such as a field that first arrives during the export. Not
 * thread-safe.
 */
public final class StateExport implements Export {

    private static final String OTHER = "other";
    private static final Set<String> OWN_COLUMNS = Set.of("entity", "lon", "lat", "distance", OTHER);
    private static final Set<String> TIMES = Set.of("eventTime", "lastHeard", "fixTime");

    private final CsvTable table;
    private final List<String> columns = new ArrayList<>(List.of("entity", "entityName", "lon", "lat"));
    private final NavigableSet<String> fields = new TreeSet<>();
    private boolean hasHeader;

    /** @param hasDistances whether the Features have their distance from the parameter {@code near} */
    public StateExport(CsvTable table, boolean hasDistances) {
        this.table = table;
        if (hasDistances) {
            columns.add("distance");
        }
        FlatState.FIXED.keySet().stream()
                .filter(name -> !name.equals("entityName"))
                .forEach(columns::add);
    }

    @Override
    public boolean needsSurvey() {
        return true;
    }

    @Override
    public void survey(List<? extends JsonNode> features) {
        for (JsonNode feature : features) {
            rowOf(feature).keySet().stream()
                    .filter(name -> !columns.contains(name))
                    .takeWhile(_ -> fields.size() < CsvTable.MAX_FIELDS)
                    .forEach(fields::add);
        }
    }

    @Override
    public void write(List<? extends JsonNode> features) throws IOException {
        if (!hasHeader) {
            columns.addAll(fields);
            List<String> headings = new ArrayList<>(columns);
            headings.add(OTHER);
            table.header(headings, TIMES::contains);
            hasHeader = true;
        }
        for (JsonNode feature : features) {
            Map<String, JsonNode> values = rowOf(feature);
            List<Cell> row = new ArrayList<>();
            for (String column : columns) {
                JsonNode value = values.remove(column);
                row.add(
                        value == null
                                ? CsvTable.EMPTY
                                : value.isNumber()
                                        ? new Cell.Numeral(
                                                value.isDouble() ? Decimals.format(value.asDouble()) : value.asText())
                                        : CsvTable.cell(value));
            }
            ObjectNode other = JsonNodeFactory.instance.objectNode().setAll(values);
            boolean isEvicted = feature.at("/properties/payloads").isNull();
            row.add(new Cell.Text(
                    isEvicted
                            ? "the values are not in the console's memory"
                            : other.isEmpty() ? "" : other.toString()));
            table.row(row);
        }
    }

    private static Map<String, JsonNode> rowOf(JsonNode feature) {
        Map<String, JsonNode> flat = FlatState.of(feature);
        Map<String, JsonNode> row = new LinkedHashMap<>();
        flat.forEach((name, value) -> {
            String column = name;
            while (OWN_COLUMNS.contains(column) || (!column.equals(name) && flat.containsKey(column))) {
                column = "payload." + column;
            }
            row.put(column, value);
        });
        row.put("entity", feature.path("id"));
        // The console has a JTS geometry, whereas a command has parsed GeoJSON.
        JsonNode geometry = feature.path("geometry");
        if (geometry instanceof POJONode node && node.getPojo() instanceof Point point) {
            row.put("lon", DoubleNode.valueOf(point.getX()));
            row.put("lat", DoubleNode.valueOf(point.getY()));
        } else if (geometry.path("type").asText().equals("Point")) {
            row.put("lon", DoubleNode.valueOf(geometry.at("/coordinates/0").asDouble()));
            row.put("lat", DoubleNode.valueOf(geometry.at("/coordinates/1").asDouble()));
        }
        if (feature.path("properties").has("distance")) {
            row.put(
                    "distance",
                    DoubleNode.valueOf(feature.at("/properties/distance").asDouble()));
        }
        return row;
    }

    @Override
    public void abandon(String reason) throws IOException {
        table.abandon(reason);
    }
}
