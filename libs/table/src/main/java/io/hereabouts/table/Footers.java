package io.hereabouts.table;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Recognizes the notes and totals below a table. The rules are narrow, because a row that is taken for a footer is no
 * error: a truncated last row is no note, and a filling station named Total is no sum. Stateless.
 */
final class Footers {

    /** A comment, a footnote, the end of a Markdown block, {@code (12 rows)}, or a label such as {@code Source:}. */
    private static final Pattern NOTE =
            Pattern.compile("[#*©]\\D|//|```|\\(\\d+ \\p{L}|\\p{L}[\\p{L} .]{1,30}:(\\s|$)");

    private static final Set<String> TOTALS = Set.of(
            "total",
            "totals",
            "grand total",
            "sum",
            "summe",
            "gesamt",
            "gesamtsumme",
            "gesamtergebnis",
            "insgesamt",
            "ergebnis",
            "totaal",
            "totale",
            "somme",
            "suma",
            "summa",
            "razem",
            "celkem");

    private Footers() {}

    /** Returns whether a row looks like a note or a total. */
    static boolean mayBeOne(RawRow row, TableLayout layout) {
        return layout.width() > 1 && (isNote(row, layout) || isNamedTotal(row));
    }

    /** Returns whether a last row that {@linkplain #mayBeOne may be a footer} is one. This may read the whole table. */
    static boolean isOne(RawRow row, Table table) throws IOException {
        if (isNote(row, table.layout())) {
            return true;
        }
        List<DecimalMark> marks = List.of(DecimalMark.values());
        int columns = table.columns().size();
        double[][] sums = new double[marks.size()][columns];
        long count = 0;
        try (TableReader reader = table.withShortRows().open()) {
            for (TableRow above; (above = reader.next()) != null && above.line() < row.line(); count++) {
                for (int m = 0; m < marks.size(); m++) {
                    for (int i = 0; i < columns; i++) {
                        sums[m][i] += valueOf(above.text(i), above.isTyped(i) ? DecimalMark.POINT : marks.get(m));
                    }
                }
            }
        }
        int numbers = 0;
        int totals = 0;
        for (int i = 0; i < columns; i++) {
            int position = table.layout().position(i);
            boolean isNumber = false;
            boolean isTotal = false;
            for (int m = 0; m < marks.size(); m++) {
                double total = valueOf(row.cell(position), row.isTyped(position) ? DecimalMark.POINT : marks.get(m));
                boolean isCount = total == count && row.filled() == 2 && columns > 2;
                isNumber |= total != 0;
                isTotal |= total != 0 && (isCount || Math.abs(total - sums[m][i]) <= 1e-6 * Math.abs(total));
            }
            numbers += isNumber ? 1 : 0;
            totals += isTotal ? 1 : 0;
        }
        // One number of a real row can equal the sum above it by chance. A workbook that a program has written has no
        // values for its formulas.
        return (totals > 0 && 2 * totals >= numbers) || row.filled() == 1;
    }

    private static double valueOf(String cell, DecimalMark mark) {
        String number = WrittenNumbers.plain(cell, mark);
        return number == null ? 0 : Double.parseDouble(number);
    }

    /** A row with several cells that fits the header is data, unless its first cell is only a label. */
    private static boolean isNote(RawRow row, TableLayout layout) {
        return NOTE.matcher(row.first()).lookingAt()
                && (row.cells().size() != layout.width() || 2 * row.span() <= layout.width())
                && 2 * row.filled() <= layout.width()
                && (row.filled() == 1 || row.first().endsWith(":") || layout.problemOf(row, false) != null);
    }

    private static boolean isNamedTotal(RawRow row) {
        String first = row.first();
        return first.length() <= 16
                && !RawRow.isFigure(first)
                && TOTALS.contains(first.replace(":", "").toLowerCase(Locale.ROOT));
    }
}
