package io.hereabouts.table;

import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The separator and the layout that the first lines of a CSV file show. Immutable. */
record CsvHead(char separator, TableLayout layout) {

    /** The line with which Excel is told the separator. Excel pads it with separators when it saves the file again. */
    private static final Pattern SEP_LINE =
            Pattern.compile("(?i)\\uFEFF?\"?sep=([^\\r\\n])\"?[,;\\t| ]*+(?:[\\r\\n]|$)");

    private static final int MAX_LINE_ENDS = 1_000;

    /** Prefers several columns to one, names to figures, and then the separator with which most rows fit the header. */
    private static final Comparator<TableLayout> FIT = Comparator.comparing((TableLayout each) -> each.width() > 1)
            .thenComparing(TableLayout::hasNames)
            .thenComparingInt(TableLayout::fittingRows)
            .thenComparingInt(TableLayout::width);

    /** Reads at most 2 MiB of a text, which the caller closes. */
    static CsvHead read(Reader in, Charset encoding, TableDialect given) throws IOException {
        StringBuilder text = new StringBuilder();
        boolean whole = readInto(text, in);
        Matcher sepLine = SEP_LINE.matcher(text);
        boolean hasSepLine = sepLine.lookingAt();
        List<Character> separators = given.separator() != null
                ? List.of(given.separator())
                : hasSepLine ? List.of(sepLine.group(1).charAt(0)) : List.of(',', ';', '\t', '|');
        List<CsvHead> heads = new ArrayList<>();
        for (char separator : separators) {
            Reader start = new StringReader(text.toString());
            try (CsvRows rows = new CsvRows(start, encoding, separator, given, 0, Table.MAX_ROW_LENGTH)) {
                if (hasSepLine) {
                    rows.next();
                }
                List<RawRow> head = TableLayout.head(rows);
                if (!whole && head.size() > 1) {
                    head.removeLast();
                }
                heads.add(new CsvHead(separator, new TableLayout(head, given.header(), hasSepLine ? 1 : 0)));
            }
        }
        return Collections.max(heads, Comparator.comparing(CsvHead::layout, FIT));
    }

    /** Returns whether the whole text was read. */
    private static boolean readInto(StringBuilder text, Reader in) throws IOException {
        char[] block = new char[4_096];
        for (int lineEnds = 0; lineEnds < MAX_LINE_ENDS && text.length() < TableSample.MAX_BYTES; ) {
            int count = in.read(block);
            if (count < 0) {
                return true;
            }
            text.append(block, 0, count);
            for (int i = 0; i < count; i++) {
                lineEnds += block[i] == '\n' ? 1 : 0;
            }
        }
        return false;
    }
}
