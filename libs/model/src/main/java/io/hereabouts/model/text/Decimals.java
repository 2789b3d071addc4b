package io.hereabouts.model.text;

import java.math.BigDecimal;
import java.math.MathContext;

/**
 * Parses decimal numbers from untrusted text, and formats them. Unlike {@link Double#parseDouble}, this class rejects
 * Java-specific forms such as {@code 13d}, {@code 0x1p3} and {@code NaN}. Stateless.
 */
public final class Decimals {

    private static final MathContext DISPLAYED = new MathContext(12);

    private Decimals() {}

    /**
     * Returns whether the text is only digits with an optional sign, decimal point and exponent, such as
     * {@code -1.5e3}.
     */
    public static boolean isDecimal(String text) {
        int start = afterSign(text, 0);
        int end = afterDigits(text, start);
        boolean hasPoint = text.startsWith(".", end);
        end = hasPoint ? afterDigits(text, end + 1) : end;
        if (end - start == (hasPoint ? 1 : 0)) {
            return false;
        }
        if (!text.startsWith("e", end) && !text.startsWith("E", end)) {
            return end == text.length();
        }
        int exponent = afterSign(text, end + 1);
        return exponent < text.length() && afterDigits(text, exponent) == text.length();
    }

    private static int afterSign(String text, int from) {
        return text.startsWith("-", from) || text.startsWith("+", from) ? from + 1 : from;
    }

    private static int afterDigits(String text, int from) {
        int at = from;
        while (at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9') {
            at++;
        }
        return at;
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

    /**
     * Rounds a computed number for a message, so that 30.270000000000003 appears as 30.27. It keeps 12 significant
     * digits, which locate a position in degrees to a millimeter. NaN and the infinities stay as they are.
     */
    public static double rounded(double number) {
        return Double.isFinite(number)
                ? BigDecimal.valueOf(number).round(DISPLAYED).doubleValue()
                : number;
    }

    /** Formats a finite number without an exponent or trailing zeros, such as {@code 20} for 20.0. */
    public static String format(double number) {
        return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
    }
}
