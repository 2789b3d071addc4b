package io.hereabouts.table;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a {@link Table}, one at a time. It skips what is above the header, repetitions of the header, empty
 * rows, comments, and the notes and totals below the last row. Not thread-safe.
 */
public final class TableReader implements Closeable {

    private static final int MAX_FOOTER_ROWS = 20;

    /** An empty cell, a dash, anything in brackets, or a common unit. */
    private static final Pattern UNIT =
            Pattern.compile("-?|[\\[(]\\D{1,20}[\\])]|°[CFNE]?|%|deg(rees?)?|k?m(/[hs])?|[µm]g/m[³3]");

    private final Table table;
    private final RawRow.Source rows;
    private final boolean strict;
    private final Deque<RawRow> ahead = new ArrayDeque<>();
    private final SortedSet<Long> noteLines = new TreeSet<>();
    private long line;
    private boolean first = true;

    /** Creates a reader. A strict one takes nothing for a comment or a footer, and accepts short rows. */
    TableReader(Table table, RawRow.Source rows, boolean strict) {
        this.table = table;
        this.rows = rows;
        this.strict = strict;
    }

    /**
     * Returns the next row, which may have a {@linkplain TableRow#problem problem}, or null at the end.
     *
     * @throws IOException if the rest of the file cannot be read
     */
    public @Nullable TableRow next() throws IOException {
        RawRow row = ahead.isEmpty() ? readPastFooter() : ahead.remove();
        return row == null ? null : new TableRow(table, row, table.layout().problemOf(row, strict));
    }

    /** Returns the lines of the units, notes and totals that have been skipped below the header so far. */
    public List<Long> noteLines() {
        return List.copyOf(noteLines);
    }

    /** Returns the number of lines that have been read, with those that were skipped. */
    public long line() {
        return ahead.isEmpty() ? line : ahead.element().line() - 1;
    }

    /** Returns the next row. A row that looks like a footer is one only if no data follows it. */
    private @Nullable RawRow readPastFooter() throws IOException {
        RawRow row = read();
        while (row != null && !strict && ahead.size() < MAX_FOOTER_ROWS && Footers.mayBeOne(row, table.layout())) {
            ahead.add(row);
            row = read();
        }
        if (ahead.isEmpty()) {
            return row;
        }
        if (row != null) {
            ahead.add(row);
        }
        while (row == null && !ahead.isEmpty() && Footers.isOne(ahead.getLast(), table)) {
            noteLines.add(ahead.removeLast().line());
        }
        return ahead.poll();
    }

    private @Nullable RawRow read() throws IOException {
        TableLayout layout = table.layout();
        for (RawRow row; (row = rows.next()) != null; ) {
            line = row.lastLine();
            boolean comment = !strict && layout.width() > 1 && row.cell(0).startsWith("# ") && row.filled() == 1;
            if (line > layout.headerEnd() && !row.isEmpty() && !comment && !layout.isHeader(row)) {
                if (layout.isReorderedHeader(row)) {
                    throw new IOException(
                            "line " + row.line()
                                    + " begins another table, whose columns are in another order; save it as a file of its own");
                }
                boolean units = first
                        && !strict
                        && layout.width() > 1
                        && row.problem() == null
                        && row.cells().stream().allMatch(UNIT.asMatchPredicate());
                first = false;
                if (!units) {
                    return row;
                }
                noteLines.add(row.line());
            }
        }
        return null;
    }

    @Override
    public void close() throws IOException {
        rows.close();
    }
}
