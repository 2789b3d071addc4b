package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;

/** The values of one line, by column name. In NDJSON, a column is a field of the line's object. */
interface Row {

    /**
     * Returns the value of a column as text.
     *
     * @throws BadLineException if the line has no value in this column, or the value is a JSON object or array
     */
    String text(String column) throws BadLineException;

    /** Returns the value of a column as JSON. A missing value is a JSON null node. */
    JsonNode json(String column);
}
