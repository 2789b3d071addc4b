package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.Map;

/**
 * A row with additional columns that come from its file's name. These take precedence over the line's columns of the
 * same name.
 *
 * @param ofName the values that {@link FileColumns} has extracted from the file's name
 * @param line the values of the line itself
 */
record RowOfFile(Map<String, String> ofName, Row line) implements Row {

    @Override
    public String text(String column) throws BadLineException {
        String value = ofName.get(column);
        return value == null ? line.text(column) : value;
    }

    @Override
    public JsonNode json(String column) {
        String value = ofName.get(column);
        return value == null ? line.json(column) : TextNode.valueOf(value);
    }
}
