package io.hereabouts.model.text;

import java.math.BigDecimal;
import java.util.regex.Pattern;

/**
 * Reads decimal numbers from untrusted text, and writes them. {@link Double#parseDouble} alone would also take what
 * only Java calls a number: {@code 13d}, {@code 0x1p3}, {@code NaN}. No state.
 */
public final class Decimals {

    private static final Pattern DECIMAL = Pattern.compile("[+-]?(?:\\d++\\.?\\d*+|\\.\\d++)(?:[eE][+-]?\\d++)?");

    private Decimals() {}

    /** True for digits with an optional sign, decimal point and exponent, and nothing around them. */
    public static boolean isDecimal(String text) {
        return DECIMAL.matcher(text).matches();
    }

    /**
     * The nearest double; infinite if the number is beyond their range.
     *
     * @throws NumberFormatException unless the text {@linkplain #isDecimal is a decimal number}
     */
    public static double parse(String text) {
        if (!isDecimal(text)) {
            throw new NumberFormatException("'" + text + "' is not a number");
        }
        return Double.parseDouble(text);
    }

    /** The shortest digits that stand for a finite number, without an exponent. */
    public static String format(double number) {
        return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
    }
}
