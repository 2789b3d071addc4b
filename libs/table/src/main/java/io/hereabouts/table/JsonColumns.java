package io.hereabouts.table;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Turns a JSON object into a row of a {@link TableSample}. The column of a top-level field is its name, and the column
 * of a nested field is its JSON Pointer (RFC 6901). A top-level name that begins with a slash is also written as a
 * pointer, because the name itself would be mistaken for one. Stateless.
 */
public final class JsonColumns {

    private JsonColumns() {}

    /**
     * Returns the fields of an object by column, in the order of the object. Each number of a GeoJSON position is a
     * column. The value of any other array, and of null, is an empty string.
     */
    public static Map<String, String> row(JsonNode object) {
        Map<String, String> row = new LinkedHashMap<>();
        flatten("", object, row);
        return row;
    }

    /** Returns the JSON Pointer of a column. */
    public static String pointer(String column) {
        return column.startsWith("/") ? column : pointer("", column);
    }

    /** Appends the name of a field to a JSON Pointer. */
    public static String pointer(String parent, String name) {
        return parent + "/" + name.replace("~", "~0").replace("/", "~1");
    }

    private static void flatten(String parent, JsonNode object, Map<String, String> row) {
        object.forEachEntry((name, value) -> {
            String pointer = pointer(parent, name);
            if (value.isObject()) {
                flatten(pointer, value, row);
            } else if (name.equals("coordinates") && value.path(1).isNumber()) {
                for (int i = 0; i < value.size(); i++) {
                    row.put(pointer + "/" + i, value.get(i).asText());
                }
            } else {
                row.put(
                        parent.isEmpty() && !name.startsWith("/") ? name : pointer,
                        value.isNull() ? "" : value.asText());
            }
        });
    }
}
