package io.hereabouts.console.history;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Sets;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.state.PayloadJson;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.table.CsvWriter.Cell;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.CharBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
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

    /** The objects and arrays, which get a cell only on request. They are views of the text. */
    private final Map<String, CharSequence> containers = new HashMap<>();

    private boolean hasRest;

    private PayloadCells(JsonNode payload, boolean isJson) {
        this.text = isJson ? payload.toString() : payload.asText("");
        this.isJson = isJson;
        this.hasRest = !isJson;
        if (isJson) {
            try (JsonParser json = PayloadJson.parser(text)) {
                hasRest = json.nextToken() != JsonToken.START_OBJECT;
                if (!hasRest) {
                    flatten("", json);
                }
            } catch (IOException e) {
                throw new UncheckedIOException("a payload with the encoding json is invalid", e);
            }
        }
    }

    /** Reads the payload of an item of a JSON answer. */
    public static PayloadCells of(Listing listing, JsonNode item) {
        return new PayloadCells(
                listing.cell(item, "payload"),
                listing.cell(item, "encoding").asText().equals("json"));
    }

    private void flatten(String parents, JsonParser json) throws IOException {
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = parents + json.currentName();
            JsonToken value = json.nextToken();
            if (name.length() > MAX_NAME_LENGTH) {
                json.skipChildren();
                hasRest = true;
            } else if (value.isStructStart()) {
                int start = (int) json.currentTokenLocation().getCharOffset();
                if (value == JsonToken.START_OBJECT) {
                    flatten(name + ".", json);
                } else {
                    json.skipChildren();
                    hasRest = true;
                }
                containers.putIfAbsent(name, CharBuffer.wrap(text, start, (int)
                        json.currentLocation().getCharOffset()));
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

    /** Returns the names of the {@link #fields}, objects and arrays. */
    Set<String> names() {
        return Sets.union(fields.keySet(), containers.keySet());
    }

    /** Returns whether the {@link #fields} lack a part of the payload, such as an array, or it is no JSON object. */
    boolean hasRest() {
        return hasRest;
    }

    /** Returns the whole payload. JSON is on one line. */
    public Cell whole() {
        String line = isJson ? onOneLine(text) : text;
        return CsvTable.cell(line, isJson && Decimals.isDecimal(line));
    }

    /** Returns the cell of a field, which is {@code .} for the whole payload. An object or an array is JSON. */
    public Cell cell(String field) {
        if (field.equals(".")) {
            return whole();
        }
        CharSequence json = containers.get(field);
        return fields.getOrDefault(field, json == null ? CsvTable.EMPTY : new Cell.Text(onOneLine(json)));
    }

    private static String onOneLine(CharSequence json) {
        return INDENTATION.matcher(json).replaceAll("");
    }
}
