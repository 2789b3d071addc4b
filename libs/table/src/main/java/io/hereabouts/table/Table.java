package io.hereabouts.table;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import org.apache.commons.io.input.ProxyInputStream;
import org.jspecify.annotations.Nullable;

/**
 * A CSV file, plain or gzipped, or one sheet of an Excel workbook. The content tells them apart. A table knows its
 * dialect and its columns, holds no open file, and can be read any number of times. Its exceptions do not name the
 * file. Thread-safe.
 */
public final class Table {

    /** The most characters of a row, unless the table is read {@link #withLongRows}. */
    static final int MAX_ROW_LENGTH = 1 << 20;

    private static final int MAX_LONG_ROW_LENGTH = 64 << 20;

    /** Small, because a replay may have hundreds of files open. */
    private static final int BUFFER_BYTES = 16_384;

    private static final byte[] ZIP_SIGNATURE = {'P', 'K', 3, 4};

    /** The bytes of a file, which a table reads several times. */
    @FunctionalInterface
    public interface Source {

        /** Returns a new stream, which the table closes. */
        InputStream open() throws IOException;
    }

    @FunctionalInterface
    private interface Content {
        RawRow.Source open(LongConsumer progress, int maxRowLength) throws IOException;
    }

    private final Content content;
    private final TableDialect dialect;
    private final TableLayout layout;
    private final Set<String> degrees;
    private final boolean shortRows;
    private final int maxRowLength;
    private @Nullable NumberStyle numberStyle;

    private Table(
            Content content,
            TableDialect dialect,
            TableLayout layout,
            Set<String> degrees,
            boolean shortRows,
            int maxRowLength) {
        this.content = content;
        this.dialect = dialect;
        this.layout = layout;
        this.degrees = degrees;
        this.shortRows = shortRows;
        this.maxRowLength = maxRowLength;
    }

    /**
     * Reads the start of a file, and detects what the user has not declared.
     *
     * @throws DialectException if the header is not text in the encoding, if the sheet does not exist, or if a workbook
     *     has several sheets and none is given
     * @throws IOException if the file cannot be read, its header is malformed, or it exceeds a limit
     */
    public static Table of(Path file, TableDialect given) throws IOException {
        Source source = () -> Files.newInputStream(file);
        if (!isZip(file)) {
            return of(source, given);
        }
        refuseOtherFormat(source);
        return ofSheet(Workbook.of(file), given);
    }

    /** Does what {@link #of(Path, TableDialect)} does. A workbook is held in memory, and may have 64 MiB. */
    public static Table of(Source source, TableDialect given) throws IOException {
        refuseOtherFormat(source);
        try (InputStream in = unpacked(source, _ -> {})) {
            if (!startsAsZip(new UntilDamage(in))) {
                return ofCsv(source, given);
            }
        }
        try (InputStream in = unpacked(source, _ -> {})) {
            return ofSheet(Workbook.of(in), given);
        }
    }

    private static void refuseOtherFormat(Source source) throws IOException {
        try (InputStream in = unpacked(source, _ -> {})) {
            OtherFormat other = OtherFormat.of(new UntilDamage(in)).orElse(null);
            if (other != null) {
                throw new IOException("the file " + other.problem());
            }
        }
    }

    /** Returns whether a file is an Excel workbook ({@code .xlsx}), whatever its name. */
    public static boolean isWorkbook(Path file) throws IOException {
        return Files.isRegularFile(file) && isZip(file) && Workbook.isWorkbook(file);
    }

    /**
     * Returns the visible sheets of a workbook that hold a table, or an empty list for any other file. A sheet with
     * only one column or one row, such as a page of notes, is listed only if there is no other.
     */
    public static List<String> sheets(Path file) throws IOException {
        return isWorkbook(file) ? Workbook.of(file).sheets() : List.of();
    }

    private static boolean isZip(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return startsAsZip(in);
        }
    }

    private static boolean startsAsZip(InputStream in) throws IOException {
        return Arrays.equals(in.readNBytes(ZIP_SIGNATURE.length), ZIP_SIGNATURE);
    }

    private static Table ofCsv(Source source, TableDialect given) throws IOException {
        Charset encoding = given.encoding() == null ? encodingOf(source) : given.encoding();
        CsvHead head;
        try (UntilDamage in = new UntilDamage(unpacked(source, _ -> {}));
                Reader text = CsvRows.decode(in, encoding)) {
            head = CsvHead.read(text, encoding, given);
            if (in.damage != null && head.layout().fittingRows() == 0) {
                throw in.damage;
            }
        }
        Content content = (progress, maxRowLength) -> new CsvRows(
                CsvRows.decode(unpacked(source, progress), encoding),
                encoding,
                head.separator(),
                given,
                head.layout().width(),
                maxRowLength);
        return checked(content, given.withEncoding(encoding).withSeparator(head.separator()), head.layout());
    }

    private static Charset encodingOf(Source source) throws IOException {
        try (InputStream in = new UntilDamage(unpacked(source, _ -> {}))) {
            return Texts.encodingOf(in, /* mayQuote= */ true);
        }
    }

    private static Table ofSheet(Workbook workbook, TableDialect given) throws IOException {
        List<String> sheets = given.sheet() == null ? workbook.sheets() : List.of(given.sheet());
        if (sheets.isEmpty()) {
            throw new IOException("the workbook has no visible sheet with a cell");
        }
        if (sheets.size() > 1) {
            throw new DialectException(
                    DialectException.Setting.SHEET, "the workbook has several sheets: " + String.join(", ", sheets));
        }
        String sheet = sheets.getFirst();
        try (RawRow.Source rows = workbook.open(sheet, _ -> {})) {
            return checked(
                    (progress, _) -> workbook.open(sheet, progress),
                    given.withSheet(sheet).withSeparator(null).withEncoding(null),
                    new TableLayout(TableLayout.head(rows), given.header(), 0));
        }
    }

    private static Table checked(Content content, TableDialect dialect, TableLayout layout) throws IOException {
        layout.check();
        return new Table(content, dialect, layout, Set.of(), false, MAX_ROW_LENGTH);
    }

    private static InputStream unpacked(Source source, LongConsumer progress) throws IOException {
        InputStream in = new ProxyInputStream(source.open()) {
            @Override
            protected void afterRead(int count) {
                progress.accept(Math.max(0, count));
            }
        };
        try {
            return GzipFiles.unpacked(in, BUFFER_BYTES);
        } catch (IOException | RuntimeException e) {
            in.close();
            throw e;
        }
    }

    /**
     * Returns the declared dialect, completed by the encoding and the separator of a CSV file or by the sheet of a
     * workbook. The decimal mark stays as it was declared, because it is searched only when a cell needs it.
     */
    public TableDialect dialect() {
        return dialect;
    }

    /**
     * Returns the names of the columns, or an empty list for an empty file. Columns without a name are left out, and
     * the second column that is called {@code name} becomes {@code name_2}.
     */
    public List<String> columns() {
        return layout.columns();
    }

    /**
     * Returns this table with the knowledge that some columns hold longitudes or latitudes. {@code 48.101} is a
     * fraction there, and shows the decimal mark of the other columns.
     */
    public Table withDegrees(Collection<String> columns) {
        return new Table(content, dialect, layout, Set.copyOf(columns), shortRows, maxRowLength);
    }

    /** Returns this table for a format such as GTFS: rows may omit their last cells, and there are no footers. */
    public Table withShortRows() {
        return new Table(content, dialect, layout, degrees, true, maxRowLength);
    }

    /** Returns this table with a limit of 64 MiB for a row of CSV in place of 1 MiB, as detailed geometries need. */
    public Table withLongRows() {
        return new Table(content, dialect, layout, degrees, shortRows, MAX_LONG_ROW_LENGTH);
    }

    /**
     * Reads the good rows among the first 10,000, or fewer if they exceed 2 MiB. If the file is damaged, the sample
     * ends there, and the damage is reported to whoever reads all rows.
     */
    public TableSample sample() throws IOException {
        List<Map<String, String>> rows = new ArrayList<>();
        try (TableReader reader = open()) {
            long length = 0;
            TableRow row;
            for (int i = 0;
                    i < TableSample.MAX_ROWS
                            && length < TableSample.MAX_BYTES
                            && (row = nextUntilDamage(reader)) != null;
                    i++) {
                length += Math.max(row.raw().length(), columns().size());
                if (row.problem() == null) {
                    rows.add(row.toMap());
                }
            }
        }
        // A guess needs a majority of the rows, which a single row below a row of units would lack.
        if (rows.size() == 2 && !hasFigure(rows.getFirst()) && hasFigure(rows.getLast())) {
            rows.removeFirst();
        }
        return new TableSample(columns(), rows);
    }

    private static boolean hasFigure(Map<String, String> row) {
        return row.values().stream().anyMatch(RawRow::isFigure);
    }

    /** Opens the table at its first row. */
    public TableReader open() throws IOException {
        return open(_ -> {});
    }

    /**
     * Opens the table at its first row.
     *
     * @param progress receives the number of bytes of the file that were read since its last call
     */
    public TableReader open(LongConsumer progress) throws IOException {
        return new TableReader(this, content.open(progress, maxRowLength), shortRows);
    }

    /**
     * Returns the decimal mark if it is declared, or if the file shows it for all columns. No cell is then ambiguous.
     * The first call reads the file until the mark is known, which may be to its end.
     */
    public Optional<DecimalMark> decimalMark() throws IOException {
        return Optional.ofNullable(
                dialect.decimalMark() != null
                        ? dialect.decimalMark()
                        : numberStyle().mark());
    }

    /**
     * Returns whether a cell of this column that is not a plain number, such as {@code 1,2}, may be read as one. Among
     * words, that is so unless the file has decimal points. The file is read as for {@link #decimalMark()}.
     */
    boolean holdsNumbers(int column) throws IOException {
        return hasDegrees(column)
                || numberStyle().holdsNumbers(column, decimalMark().orElse(null) == DecimalMark.POINT);
    }

    TableLayout layout() {
        return layout;
    }

    boolean hasDegrees(int column) {
        return degrees.contains(columns().get(column));
    }

    /** Returns the decimal mark for a column, or null if it is not declared and the file does not show it. */
    @Nullable
    DecimalMark decimalMark(int column) throws IOException {
        return dialect.decimalMark() != null
                ? dialect.decimalMark()
                : numberStyle().markOf(column);
    }

    /** Reads the file once, in steps of 10,000 rows, until the decimal mark is known. */
    private synchronized NumberStyle numberStyle() throws IOException {
        if (numberStyle == null) {
            NumberStyle style = new NumberStyle(columns(), dialect);
            try (TableReader reader = open()) {
                TableRow row;
                for (long count = 1; (row = nextUntilDamage(reader)) != null; count++) {
                    for (int i = 0; i < columns().size(); i++) {
                        if (!row.isTyped(i)) {
                            style.add(i, row.text(i), hasDegrees(i));
                        }
                    }
                    if (count % TableSample.MAX_ROWS == 0 && (style.conclude() || dialect.decimalMark() != null)) {
                        break;
                    }
                }
            }
            style.conclude();
            numberStyle = style;
        }
        return numberStyle;
    }

    private static @Nullable TableRow nextUntilDamage(TableReader reader) throws IOException {
        try {
            return reader.next();
        } catch (IOException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
            return null;
        }
    }

    /** Ends a stream where it is damaged, so that the rows before the end of a truncated file can be used. */
    private static final class UntilDamage extends ProxyInputStream {

        private @Nullable IOException damage;

        UntilDamage(InputStream in) {
            super(in);
        }

        @Override
        protected void handleIOException(IOException e) throws IOException {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
            damage = e;
        }
    }
}
