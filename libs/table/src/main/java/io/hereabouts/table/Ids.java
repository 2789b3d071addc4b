package io.hereabouts.table;

import java.math.BigDecimal;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Undoes what spreadsheets and data frames do to ids that are whole numbers. Stateless. */
public final class Ids {

    /** A whole number with a fraction of zeros. {@code 1.000} is left out, because it may be a thousand. */
    private static final Pattern ZERO_FRACTION =
            Pattern.compile("(?!-?[1-9]\\d{0,2}[.,]000$)(-?(?:0|[1-9]\\d*+))[.,]0++");

    /** A spreadsheet's scientific notation. From 10^11 on, a spreadsheet has dropped digits of the id. */
    private static final Pattern SCIENTIFIC = Pattern.compile("[1-9](?:[.,]\\d{1,18})?[eE]\\+(?:0\\d|10)");

    private static final Pattern LOST = Pattern.compile(
            "(?<![\\p{L}\\d])#?(?:NaN|nan|n/a|N/A|null|NULL|[1-9](?:[.,]\\d{1,9})?[eE]\\+(?:1[1-9]|2\\d))$");

    private Ids() {}

    /**
     * Returns whether an id, which may have a prefix, stands for a missing value, as {@code NaN} and {@code n/a} do, or
     * has been rounded by a spreadsheet, as {@code 3.56938E+14} has. Different entities would share such an id.
     */
    public static boolean isLost(String id) {
        return mayBeLost(id) && LOST.matcher(id).find();
    }

    /** Like {@link #isLost}, but for a cell without a prefix, so that a name such as {@code Ji'nan} passes. */
    public static boolean isLostCell(String cell) {
        return mayBeLost(cell) && LOST.matcher(cell).matches();
    }

    /** This is called for each row, and most ids need no search. */
    private static boolean mayBeLost(String id) {
        return id.indexOf('+') > 0 || (!id.isEmpty() && Character.isLetter(id.charAt(id.length() - 1)));
    }

    /**
     * Returns the id that a cell means: {@code 12} for {@code 12.0}, {@code 12,00} and {@code 1.2E+01}. Any other text
     * is returned as it is, such as {@code 007}, {@code 1.10}, {@code 1.000} and {@code 1e3}.
     */
    public static String canonical(String cell) {
        if (cell.indexOf('+') > 0 && SCIENTIFIC.matcher(cell).matches()) {
            BigDecimal number = new BigDecimal(cell.replace(',', '.')).stripTrailingZeros();
            return number.scale() <= 0 ? number.toPlainString() : cell;
        }
        if (!cell.endsWith("0") || (cell.indexOf('.') < 0 && cell.indexOf(',') < 0)) {
            return cell;
        }
        Matcher whole = ZERO_FRACTION.matcher(cell);
        return whole.matches() ? whole.group(1) : cell;
    }
}
