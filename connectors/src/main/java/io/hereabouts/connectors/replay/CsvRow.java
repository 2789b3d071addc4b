package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A parsed line of CSV. When a value is converted to JSON, it becomes a number if it has the syntax of a JSON number,
 * null if it is blank, and otherwise a string.
 *
 * @param indexes the position of each column, by name
 * @param values the value of each column, by position
 * @param decimalComma whether numbers are written as {@code 1,5} and not as {@code 1.5}
 */
record CsvRow(Map<String, Integer> indexes, List<String> values, boolean decimalComma) implements Row {

    /** The syntax of a JSON number, with the exponent limited to 8 digits so that it fits a {@link BigDecimal}. */
    private static final Pattern NUMBER = Pattern.compile("-?(0|[1-9]\\d*)(\\.\\d+)?([eE][+-]?\\d{1,8})?");

    /**
     * Matches values such as {@code 1.234}. In a file with decimal commas the point may separate thousands, so such a
     * value is ambiguous and stays a string.
     */
    private static final Pattern THOUSANDS = Pattern.compile("-?[1-9]\\d{0,2}\\.\\d{3}");

    /**
     * The maximum length of a number. A longer value stays a string, because the time to parse a number grows with the
     * square of its length.
     */
    private static final int MAX_NUMBER = 1_000;

    @Override
    public String text(String column) {
        Integer index = indexes.get(column);
        if (index == null) {
            throw new IllegalArgumentException("no column " + column);
        }
        return values.get(index);
    }

    @Override
    public JsonNode json(String column) {
        return json(text(column), decimalComma);
    }

    /** Converts text to a JSON number if it is one, to JSON null if it is blank, and otherwise to a JSON string. */
    static JsonNode json(String value, boolean decimalComma) {
        String bare = value.strip();
        String number = decimalComma ? bare.replace(',', '.') : bare;
        if (bare.isEmpty()) {
            return NullNode.getInstance();
        }
        boolean ambiguous = decimalComma && THOUSANDS.matcher(bare).matches();
        return !ambiguous
                        && bare.length() <= MAX_NUMBER
                        && NUMBER.matcher(number).matches()
                ? DecimalNode.valueOf(new BigDecimal(number))
                : TextNode.valueOf(value);
    }
}
