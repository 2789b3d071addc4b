package io.hereabouts.connectors.replay;

import io.hereabouts.connectors.replay.BadLineException.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Parses lines of CSV into rows, with the column names of a header. Immutable. */
final class CsvParser implements LineParser {

    private final LineSplitter splitter;
    private final Map<String, Integer> indexes;
    private final int width;
    private final boolean decimalComma;

    private CsvParser(LineSplitter splitter, Map<String, Integer> indexes, int width, boolean decimalComma) {
        this.splitter = splitter;
        this.indexes = indexes;
        this.width = width;
        this.decimalComma = decimalComma;
    }

    /**
     * Creates a parser for a file with this header.
     *
     * @param needed the columns that the header must contain
     * @throws IllegalArgumentException if a needed column is missing, or two columns have the same name
     */
    static CsvParser of(CsvFormat format, List<String> header, Set<String> needed) {
        Map<String, Integer> indexes = new HashMap<>();
        for (int i = 0; i < header.size(); i++) {
            String name = header.get(i).strip();
            if (indexes.put(name, i) != null && !name.isEmpty()) {
                throw new IllegalArgumentException("two columns are named " + name);
            }
        }
        TreeSet<String> missing = new TreeSet<>(needed);
        missing.removeAll(indexes.keySet());
        if (!missing.isEmpty()) {
            throw new IllegalArgumentException(
                    "has no column " + String.join(", ", missing) + "; its columns are " + String.join(", ", header));
        }
        return new CsvParser(format.splitter(), indexes, header.size(), format.decimalComma());
    }

    @Override
    public Row parse(String line) throws BadLineException {
        List<String> values = splitter.split(line);
        if (values.size() != width) {
            throw new BadLineException(Kind.COLUMNS, "has " + values.size() + " columns, expected " + width);
        }
        return new CsvRow(indexes, values, decimalComma);
    }
}
