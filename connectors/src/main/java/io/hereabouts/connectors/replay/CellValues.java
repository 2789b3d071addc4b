package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/** Converts the cells of a table, and the elements of GPX, into JSON values. Stateless. */
final class CellValues {

    /** The exponent is limited so that it fits a {@link BigDecimal}. */
    private static final int MAX_EXPONENT_DIGITS = 8;

    /**
     * The maximum length of a number. A longer value stays a string, because the time to parse a number grows with the
     * square of its length.
     */
    private static final int MAX_NUMBER = 1_000;

    private CellValues() {}

    /** Converts text whose numbers have a decimal point, like {@link #json(String, String)}. */
    static JsonNode json(String text) {
        return json(text, text.strip());
    }

    /**
     * Converts text to a JSON number if it is one, to JSON null if it is blank, and otherwise to a JSON string.
     *
     * @param number the text with a decimal point and without separators of thousands; null if it is no number
     */
    static JsonNode json(String text, @Nullable String number) {
        if (text.isBlank()) {
            return NullNode.getInstance();
        }
        return number != null && number.length() <= MAX_NUMBER && isNumber(number)
                ? new WrittenNumber(new BigDecimal(number), text)
                : TextNode.valueOf(text);
    }

    /**
     * Returns whether text is a JSON number, or a fraction such as {@code .5} or {@code +1.5}. Values such as
     * {@code 007} and {@code +4930} are usually ids.
     */
    private static boolean isNumber(String text) {
        int start = skipOneOf("+-", text, 0);
        int point = skipDigits(text, start);
        boolean hasFraction = text.startsWith(".", point);
        int end = hasFraction ? skipDigits(text, point + 1) : point;
        boolean hasLeadingZero = point - start > 1 && text.charAt(start) == '0';
        boolean isDecimal = hasFraction ? end > point + 1 : point > start && text.charAt(0) != '+';
        return isDecimal && !hasLeadingZero && (end == text.length() || endsWithExponent(text, end));
    }

    private static boolean endsWithExponent(String text, int from) {
        int start = skipOneOf("+-", text, from + 1);
        int digits = text.length() - start;
        return skipOneOf("eE", text, from) > from
                && digits > 0
                && digits <= MAX_EXPONENT_DIGITS
                && skipDigits(text, start) == text.length();
    }

    private static int skipOneOf(String characters, String text, int at) {
        return at < text.length() && characters.indexOf(text.charAt(at)) >= 0 ? at + 1 : at;
    }

    private static int skipDigits(String text, int from) {
        int at = from;
        while (at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9') {
            at++;
        }
        return at;
    }

    /** A number whose text is that of the file, so that an id such as {@code 1e3} or a time is not changed. */
    private static final class WrittenNumber extends DecimalNode {
        private final String text;

        WrittenNumber(BigDecimal number, String text) {
            super(number);
            this.text = text;
        }

        @Override
        public String asText() {
            return text;
        }
    }
}
