package io.hereabouts.console.history;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.state.PayloadJson;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.table.CsvWriter.Cell;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The payload of a message as the cells of a table. It is read without building a tree, which could be fifty times as
 * large as the payload. Not thread-safe.
 */
public final class PayloadCells {

    private static final int MAX_NAME_LENGTH = 92;
    private static final Pattern INDENTATION = Pattern.compile("[\\t\\r\\n]\\s*+");

    private final String text;
    private final boolean isJson;
    private final Map<String, Cell> fields = new LinkedHashMap<>();
    private boolean hasRest;

    private PayloadCells(JsonNode payload, boolean isJson) throws IOException {
        this.text = isJson ? payload.toString() : payload.asText("");
        this.isJson = isJson;
        this.hasRest = !isJson;
        if (isJson) {
            try (JsonParser json = PayloadJson.parser(text)) {
                hasRest = json.nextToken() != JsonToken.START_OBJECT;
                if (!hasRest) {
                    flatten("", json);
                }
            }
        }
    }

    /** Reads the payload of an item of a JSON answer. */
    public static PayloadCells of(Listing listing, JsonNode item) throws IOException {
        return new PayloadCells(
                listing.cell(item, "payload"),
                listing.cell(item, "encoding").asText().equals("json"));
    }

    private void flatten(String parents, JsonParser json) throws IOException {
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = parents + json.currentName();
            JsonToken value = json.nextToken();
            if (name.length() > MAX_NAME_LENGTH || value == JsonToken.START_ARRAY) {
                json.skipChildren();
                hasRest = true;
            } else if (value == JsonToken.START_OBJECT) {
                flatten(name + ".", json);
            } else if (value != JsonToken.VALUE_NULL) {
                // Of two fields with one name, such as a.b and b in a, a series reads the first.
                hasRest |= fields.putIfAbsent(name, CsvTable.cell(json.getText(), value.isNumeric())) != null;
            }
        }
    }

    /** Returns the numbers, texts and booleans of a JSON object, by names such as {@code engine.rpm}. */
    public Map<String, Cell> fields() {
        return fields;
    }

    /** Returns whether the {@link #fields} lack a part of the payload, such as an array, or it is no JSON object. */
    boolean hasRest() {
        return hasRest;
    }

    /** Returns the whole payload. JSON is on one line. */
    public Cell whole() {
        String line = isJson ? INDENTATION.matcher(text).replaceAll("") : text;
        return CsvTable.cell(line, isJson && Decimals.isDecimal(line));
    }

    /** Returns the cell of a field, which is {@code .} for the whole payload. */
    public Cell cell(String field) {
        return field.equals(".") ? whole() : fields.getOrDefault(field, CsvTable.EMPTY);
    }
}
