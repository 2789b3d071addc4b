package io.hereabouts.model.text;

import java.math.BigDecimal;
import java.util.regex.Pattern;

/**
 * Parses decimal numbers from untrusted text, and formats them. Unlike {@link Double#parseDouble}, this class rejects
 * Java-specific forms such as {@code 13d}, {@code 0x1p3} and {@code NaN}. Stateless.
 */
public final class Decimals {

    private static final Pattern DECIMAL = Pattern.compile("[+-]?(?:\\d++\\.?\\d*+|\\.\\d++)(?:[eE][+-]?\\d++)?");

    private Decimals() {}

    /**
     * Returns whether the text is only digits with an optional sign, decimal point and exponent, such as
     * {@code -1.5e3}.
     */
    public static boolean isDecimal(String text) {
        return DECIMAL.matcher(text).matches();
    }

    /**
     * Returns the double that is nearest to a decimal number, or an infinity if the number is out of range.
     *
     * @throws NumberFormatException unless the text {@linkplain #isDecimal is a decimal number}
     */
    public static double parse(String text) {
        if (!isDecimal(text)) {
            throw new NumberFormatException("'" + text + "' is not a number");
        }
        return Double.parseDouble(text);
    }

    /**
     * Returns the number that a device has sent as a text, such as {@code "72"}. Spaces around it are ignored, because
     * firmware pads numbers. Returns NaN unless the text is a decimal number in the range of a double.
     */
    public static double numberIn(String text) {
        String stripped = text.strip();
        double number = isDecimal(stripped) ? Double.parseDouble(stripped) : Double.NaN;
        return Double.isFinite(number) ? number : Double.NaN;
    }

    /** Formats a finite number without an exponent or trailing zeros, such as {@code 20} for 20.0. */
    public static String format(double number) {
        return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
    }
}
