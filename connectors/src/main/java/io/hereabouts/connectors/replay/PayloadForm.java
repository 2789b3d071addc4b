package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.connectors.replay.BadLineException.Kind;
import io.hereabouts.model.text.Template;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/** The rule that builds a publication's payload from a row. Immutable and thread-safe. */
public sealed interface PayloadForm {

    /** Returns the columns that the payload is built from. */
    List<String> columns();

    /**
     * Builds the payload of a row, as text.
     *
     * @param eventTime the row's event time, in milliseconds since 1970-01-01T00:00Z
     */
    String of(Row row, long eventTime) throws BadLineException;

    /** A payload that is a template with the row's values inserted, without any escaping. */
    record Text(Template template) implements PayloadForm {
        @Override
        public List<String> columns() {
            return template.variables();
        }

        @Override
        public String of(Row row, long eventTime) throws BadLineException {
            return template.fill(row::text);
        }
    }

    /**
     * A payload that is a JSON object with one field for each column.
     *
     * @param columns the columns, in the order of the fields
     * @param numbers the columns whose values must be numbers or missing; any other value makes the line invalid
     * @param timeKey the name of an extra field with the event time, as ISO 8601 in UTC; empty for no such field
     */
    record Json(List<String> columns, Set<String> numbers, String timeKey) implements PayloadForm {

        public Json {
            columns = List.copyOf(columns);
            numbers = Set.copyOf(numbers);
        }

        /**
         * Returns the field name for a column: the column's name, or the last segment if the column is a JSON Pointer.
         */
        static String key(String column) {
            return column.startsWith("/") ? column.substring(column.lastIndexOf('/') + 1) : column;
        }

        @Override
        public String of(Row row, long eventTime) throws BadLineException {
            ObjectNode object = JsonNodeFactory.instance.objectNode();
            if (!timeKey.isEmpty()) {
                object.put(timeKey, Instant.ofEpochMilli(eventTime).toString());
            }
            for (String column : columns) {
                JsonNode value = row.json(column);
                if (numbers.contains(column) && !value.isNumber() && !value.isNull()) {
                    throw new BadLineException(
                            Kind.PAYLOAD, "column " + column + " is " + brief(value) + ", not a number");
                }
                object.set(key(column), value);
            }
            return object.toString();
        }

        private static String brief(JsonNode value) {
            String text = value.toString();
            return text.length() <= 60 ? text : text.substring(0, 57) + "...";
        }
    }
}
