package io.hereabouts.table;

import io.hereabouts.table.TableRow.Kind;
import io.hereabouts.table.TableRow.Problem;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Finds the header among the first rows of a file, names the columns, and checks rows against them. Immutable. */
final class TableLayout {

    /** The most cells of a row that are read, which is the width of a sheet in Excel. */
    static final int MAX_CELLS = 16_384;

    private static final int MAX_COLUMNS = 2_000;
    private static final int HEAD_ROWS = 200;
    private static final Pattern LINE_BREAK = Pattern.compile("[\\r\\n]+");

    /** The start of a fraction, a date or a time. Whole numbers, such as years, are common as names. */
    private static final Pattern MEASURED = Pattern.compile("-?\\d++[.,:/-]\\d");

    private final @Nullable RawRow headerRow;
    private final boolean headerIsData;
    private final List<String> header;
    private final long headerEnd;
    private final List<String> columns;
    private final Map<String, Integer> indexes = new HashMap<>();
    private final int[] positions;
    private final int usualCells;
    private final boolean mostlyShort;
    private final int fittingRows;

    /** For each cell of the header, the {@linkplain #shapeOf shapes} that the usual rows have below it. */
    private final int[] shapes;

    /**
     * Finds the layout of a table.
     *
     * @param head the result of {@link #head}
     * @param declared the names of the columns if the file has no header, or else an empty list
     * @param skippedLines the number of lines before {@code head} that are no part of the table
     */
    TableLayout(List<RawRow> head, List<String> declared, long skippedLines) {
        int at = declared.isEmpty() && !head.isEmpty() ? headerIndex(head) : -1;
        headerRow = at < 0 ? null : head.get(at);
        header = headerRow == null ? declared.stream().map(RawRow::strip).toList() : headerRow.cells();
        headerIsData = at >= 0 && isData(head, at);
        headerEnd = headerRow == null ? skippedLines : headerRow.lastLine();
        positions = IntStream.range(0, header.size())
                .filter(i -> !header.get(i).isEmpty())
                .toArray();
        columns = uniqueNames(header);
        columns.forEach(name -> indexes.put(name, indexes.size()));

        List<RawRow> body = head.subList(at + 1, head.size());
        int[] sizes = body.stream().mapToInt(row -> row.cells().size()).sorted().toArray();
        int median = sizes.length == 0 ? 0 : sizes[sizes.length / 2];
        boolean usual = 2 * IntStream.of(sizes).filter(size -> size == median).count() > sizes.length;
        usualCells = usual ? median : header.size();
        mostlyShort = sizes.length > 2 && median < header.size();
        shapes = new int[header.size()];
        for (RawRow row : body) {
            for (int i = 0; i < shapes.length && row.cells().size() == usualCells; i++) {
                shapes[i] |= shapeOf(row.cell(i));
            }
        }
        fittingRows = (int) body.stream()
                .filter(row -> problemOf(row, false) == null && row.cells().size() >= span())
                .count();
    }

    /** Reads the first rows that are not empty, into a list that the caller may modify. */
    static List<RawRow> head(RawRow.Source rows) throws IOException {
        List<RawRow> head = new ArrayList<>();
        long length = 0;
        for (RawRow row;
                head.size() < HEAD_ROWS && length < 2L * TableSample.MAX_BYTES && (row = rows.next()) != null; ) {
            if (!row.isEmpty()) {
                head.add(row);
                length += row.cells().stream().mapToLong(String::length).sum();
            }
        }
        return head;
    }

    /**
     * The header is the first row that fills more than half as many cells as the fullest rows do. It yields to a later
     * row of names if it is a comment, or if it is narrower than that row and the data, as a row of group names is.
     */
    private static int headerIndex(List<RawRow> head) {
        int[] filled = head.stream().mapToInt(RawRow::filled).toArray();
        // The fullest row is left out, because it may be a malformed one. It counts if it is all that follows a title.
        int full = IntStream.of(filled)
                .sorted()
                .skip(filled.length > 2 || filled[0] > 1 ? Math.max(0, filled.length - 2) : filled.length - 1)
                .findFirst()
                .orElseThrow();
        int at = 0;
        while (at + 1 < head.size() && 2 * filled[at] <= full && !isHeaderOfNext(head, at)) {
            at++;
        }
        for (int next = at + 1; next + 1 < head.size(); next++) {
            boolean comment = isComment(head.get(at));
            if (comment ? isComment(head.get(next)) : filled[next] <= filled[at]) {
                continue;
            }
            // Data frames leave the name of their first column empty.
            boolean unnamedIndex = head.get(at).cell(0).isEmpty()
                    && filled[at] + 1 == head.get(next).span();
            if (unnamedIndex
                    || !isHeaderOfNext(head, next)
                    || !namesFigures(head, next)
                    || (!comment && filled[next + 1] <= filled[at])) {
                break;
            }
            at = next;
        }
        return at;
    }

    /** Returns whether a row has only names, and the next row has figures below some of them and is not much wider. */
    private static boolean isHeaderOfNext(List<RawRow> head, int index) {
        RawRow names = head.get(index);
        RawRow next = head.get(index + 1);
        return 2 * names.filled() > next.filled()
                && names.filled() > 1
                && names.cells().stream().noneMatch(RawRow::isFigure)
                && IntStream.range(0, names.cells().size())
                        .anyMatch(i -> !names.cell(i).isEmpty() && RawRow.isFigure(next.cell(i)));
    }

    /** Returns whether a row has a place, or has a measured value and gives no column of figures a name. */
    private static boolean isData(List<RawRow> head, int index) {
        List<String> cells = head.get(index).cells();
        return cells.stream().anyMatch(GeometryColumns::isPlace)
                || (cells.stream().anyMatch(cell -> MEASURED.matcher(cell).lookingAt()) && !namesFigures(head, index));
    }

    /** Returns whether a row names a column that mostly has figures. One name such as 7 Eleven is not enough. */
    private static boolean namesFigures(List<RawRow> head, int index) {
        RawRow names = head.get(index);
        List<RawRow> body = head.subList(index + 1, head.size());
        return IntStream.range(0, names.cells().size())
                .filter(i -> !names.cell(i).isEmpty() && !RawRow.isFigure(names.cell(i)))
                .anyMatch(i -> body.stream()
                                .map(row -> row.cell(i))
                                .filter(cell -> !cell.isEmpty())
                                .mapToInt(cell -> RawRow.isFigure(cell) || GeometryColumns.isPlace(cell) ? 1 : -1)
                                .sum()
                        > 0);
    }

    private static boolean isComment(RawRow row) {
        return row.cell(0).startsWith("#") || row.cell(0).startsWith("//");
    }

    private static List<String> uniqueNames(List<String> header) {
        List<String> names = header.stream()
                .filter(name -> !name.isEmpty())
                .map(name -> LINE_BREAK.matcher(name).replaceAll(" "))
                .toList();
        Set<String> taken = new HashSet<>(names);
        Map<String, Integer> counts = new HashMap<>();
        List<String> unique = new ArrayList<>();
        for (String name : names) {
            int count = counts.merge(name, 1, Integer::sum);
            while (count > 1 && !taken.add(name + "_" + count)) {
                count = counts.merge(name, 1, Integer::sum);
            }
            unique.add(count == 1 ? name : name + "_" + count);
        }
        return List.copyOf(unique);
    }

    /** Throws if the header cannot be used. */
    void check() throws IOException {
        if (headerRow != null) {
            String where = "the header in line " + headerRow.line();
            Problem problem = headerRow.problem();
            if (problem != null && problem.kind() == Kind.ENCODING) {
                throw new DialectException(DialectException.Setting.ENCODING, where + " " + problem.message());
            }
            if (problem != null) {
                throw new IOException(where + (problem.kind() == Kind.QUOTE ? ": " : " ") + problem.message());
            }
            if (header.stream().anyMatch(name -> name.indexOf(0) >= 0)) {
                throw new DialectException(DialectException.Setting.ENCODING, where + " is not text");
            }
            if (headerIsData) {
                throw new DialectException(
                        DialectException.Setting.HEADER,
                        "line " + headerRow.line() + " looks like data, not like a header");
            }
        }
        if (columns.size() > MAX_COLUMNS || header.size() > MAX_CELLS) {
            throw new IOException("the header has more than " + MAX_COLUMNS + " columns");
        }
    }

    /**
     * Returns why a row cannot be used, or null. A row may end with additional empty cells only if most rows do, or if
     * it looks like them, because a separator in an unquoted cell would otherwise shift the later cells unnoticed.
     */
    @Nullable
    Problem problemOf(RawRow row, boolean shortRows) {
        int cells = row.cells().size();
        if (row.problem() != null || cells == header.size() || row.text() == null) {
            return row.problem();
        }
        boolean fits = cells < header.size()
                ? shortRows || mostlyShort || cells >= span()
                : row.span() <= header.size() && (shortRows || cells == usualCells || looksUsual(row, row.text()));
        return fits ? null : new Problem(Kind.COLUMNS, "has " + cells + " columns, expected " + header.size());
    }

    /** Examines a row that ends with a separator. A space after a separator suggests a text such as "Mill, north". */
    private boolean looksUsual(RawRow row, String text) {
        return !text.contains(text.charAt(text.length() - 1) + " ")
                && IntStream.range(0, shapes.length).allMatch(i -> (shapes[i] & shapeOf(row.cell(i))) != 0);
    }

    /** Returns one bit, which tells apart an empty cell, a word, a whole number and any other figure. */
    private static int shapeOf(String cell) {
        return cell.isEmpty()
                ? 1
                : !RawRow.isFigure(cell) ? 2 : MEASURED.matcher(cell).lookingAt() ? 4 : 8;
    }

    /** Returns whether a row repeats the header, as it does where files were concatenated. */
    boolean isHeader(RawRow row) {
        for (int position : positions) {
            if (!row.cell(position).equals(header.get(position))) {
                return false;
            }
        }
        return positions.length > 1;
    }

    /** Returns whether a row has most names of the header, but not all of them in their places. */
    boolean isReorderedHeader(RawRow row) {
        if (!indexes.containsKey(row.first())) {
            return false;
        }
        List<String> names =
                row.cells().stream().filter(indexes::containsKey).distinct().toList();
        return names.size() > Math.max(2, columns.size() / 2)
                && names.stream()
                        .anyMatch(name -> !row.cell(position(indexOf(name))).equals(name));
    }

    private int span() {
        return positions.length == 0 ? 0 : positions[positions.length - 1] + 1;
    }

    /** Returns the last line that is above the data. */
    long headerEnd() {
        return headerEnd;
    }

    /** Returns the number of cells of the header, with those that are empty. */
    int width() {
        return header.size();
    }

    /** Returns whether at most half of the header's cells are figures. */
    boolean hasNames() {
        return 2 * header.stream().filter(RawRow::isFigure).count() <= header.size();
    }

    /** Returns how many of the first rows below the header have all columns. */
    int fittingRows() {
        return fittingRows;
    }

    List<String> columns() {
        return columns;
    }

    /** Returns the index of a column in {@link #columns}, or -1. */
    int indexOf(String column) {
        return indexes.getOrDefault(column, -1);
    }

    /** Returns the index of a column's cell in a row. */
    int position(int column) {
        return positions[column];
    }
}
