package io.hereabouts.table;

import io.hereabouts.table.TableRow.Kind;
import io.hereabouts.table.TableRow.Problem;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits CSV into rows and cells, as RFC 4180 says, but with any separator and with spaces around quotes. A malformed
 * row costs only its first line, and reading continues with the next one. The CSV libraries cannot do that, and they do
 * not keep the text of a row. Not thread-safe.
 */
final class CsvRows implements RawRow.Source {

    /** Stands for bytes that are not valid in the encoding. Unlike U+FFFD, it is not a character that texts contain. */
    private static final char UNDECODABLE = '\uFFFF';

    private static final int MAX_LINES_OF_ROW = 100_000;

    private final TextLines lines;
    private final Charset encoding;
    private final char separator;
    private final char quote;
    private final boolean multiline;
    private final int width;
    private final int maxLength;
    private long number;

    /**
     * Creates a reader, whose {@link #close} closes the text.
     *
     * @param text the result of {@link #decode}, or a part of it
     * @param width the number of columns, or 0 if it is not known yet
     * @param maxLength the most characters of a row
     */
    CsvRows(Reader text, Charset encoding, char separator, TableDialect given, int width, int maxLength) {
        this.lines = new TextLines(text, maxLength);
        this.encoding = encoding;
        this.separator = separator;
        this.quote = given.quote();
        this.multiline = given.multiline();
        this.width = width;
        this.maxLength = maxLength;
    }

    static Reader decode(InputStream in, Charset encoding) {
        return new InputStreamReader(
                in,
                encoding.newDecoder()
                        .onMalformedInput(CodingErrorAction.REPLACE)
                        .onUnmappableCharacter(CodingErrorAction.REPLACE)
                        .replaceWith(String.valueOf(UNDECODABLE)));
    }

    @Override
    public @Nullable RawRow next() throws IOException {
        String line = lines.take();
        if (line == null) {
            return null;
        }
        number++;
        if (line.length() > maxLength) {
            String message = "is longer than " + (maxLength >> 20) + " MiB, the rest is cut off";
            return bad(line.substring(0, maxLength), Kind.TOO_LONG, message);
        }
        return line.indexOf(quote) < 0 ? row(number, line, split(line)) : withQuotes(line);
    }

    /** Splits one line. A quote that does not enclose a cell is taken for text. */
    private List<String> split(String line) {
        List<String> cells = new ArrayList<>(Math.max(width, 4));
        for (int at = 0; at <= line.length() && cells.size() <= TableLayout.MAX_CELLS; ) {
            int start = skipPadding(line, at);
            int close = isAt(line, start, quote) ? closingQuote(line, start + 1) : -1;
            int end = close < 0 ? -1 : skipPadding(line, close + 1);
            if (end == line.length() || isAt(line, end, separator)) {
                cells.add(unquoted(line.substring(start + 1, close)));
            } else {
                end = endOfCell(line, at);
                cells.add(RawRow.strip(line, start, end));
            }
            at = end + 1;
        }
        return cells;
    }

    private RawRow withQuotes(String firstLine) throws IOException {
        List<String> cells = new ArrayList<>(Math.max(width, 4));
        String line = firstLine;
        long length = line.length();
        int more = 0;
        int opened = 0;
        for (int at = 0; at <= line.length() && cells.size() <= TableLayout.MAX_CELLS; at++) {
            at = skipPadding(line, at);
            if (!isAt(line, at, quote)) {
                int end = endOfCell(line, at);
                cells.add(RawRow.strip(line, at, end));
                at = end;
                continue;
            }
            opened = more == 0 ? cells.size() : opened;
            StringBuilder cell = new StringBuilder();
            int close = closingQuote(line, ++at);
            while (close < 0) {
                cell.append(line, at, line.length()).append('\n');
                line = lines.peek(more++);
                length += line == null ? 0 : line.length() + 1;
                if (line == null || length > maxLength || more > MAX_LINES_OF_ROW || isBeyondTable(cells.size())) {
                    return unclosed(firstLine, opened);
                }
                at = 0;
                close = closingQuote(line, 0);
            }
            cells.add(unquoted(cell.append(line, at, close).toString()));
            at = skipPadding(line, close + 1);
            if (at < line.length() && line.charAt(at) != separator) {
                return more > 0
                        ? unclosed(firstLine, opened)
                        : bad(firstLine, Kind.QUOTE, "column " + cells.size() + " has text after its closing quote");
            }
        }
        if (more == 0) {
            return row(number, firstLine, cells);
        }
        return !multiline && swallowsRows(firstLine, opened, more, cells.size())
                ? unclosed(firstLine, opened)
                : joined(firstLine, more, cells);
    }

    private boolean isBeyondTable(int column) {
        return width > 0 && column >= width;
    }

    /**
     * Returns whether a quoted cell with line breaks is really the rows between two stray quotes. That is so if the
     * first line and a later one each have all columns, and mostly agree in which of them hold figures. Words in place
     * of all figures are prose. A header has no figures, so any number in the later line shows that it is a row,
     * and so do separators between the quotes.
     */
    private boolean swallowsRows(String firstLine, int quoted, int more, int cells) throws IOException {
        List<String> first = split(firstLine);
        if (first.size() < width) {
            return false;
        }
        boolean mayBeHeader = width == 0 && first.size() > 1 && first.stream().noneMatch(RawRow::isFigure);
        boolean quotesSeparators = cells > 1 && cells < 2 * first.size() - 1;
        for (int i = 0; i < more; i++) {
            String line = lines.peek(i);
            List<String> other = line == null ? List.of() : split(line);
            if (other.size() != (width > 0 ? width : first.size())) {
                continue;
            }
            int agreement = 0;
            int figures = 0;
            int sharedFigures = 0;
            for (int column = 0; column < other.size(); column++) {
                if (column != quoted
                        && !first.get(column).isEmpty()
                        && !other.get(column).isEmpty()) {
                    boolean isFigure = RawRow.isFigure(first.get(column));
                    boolean agrees = isFigure == RawRow.isFigure(other.get(column));
                    agreement += agrees ? 1 : -1;
                    figures += isFigure ? 1 : 0;
                    sharedFigures += isFigure && agrees ? 1 : 0;
                }
            }
            boolean isProse = figures > 1 && sharedFigures == 0;
            if (mayBeHeader
                    ? quotesSeparators || other.stream().anyMatch(TableSample::isNumber)
                    : agreement > 0 && !isProse) {
                return true;
            }
        }
        return false;
    }

    private RawRow joined(String firstLine, int more, List<String> cells) throws IOException {
        StringBuilder text = new StringBuilder(firstLine);
        for (int i = 0; i < more; i++) {
            text.append('\n').append(lines.take());
        }
        number += more;
        return row(number - more, text.toString(), cells);
    }

    private RawRow row(long line, String text, List<String> cells) {
        if (text.indexOf('\'') >= 0) {
            cells.replaceAll(SpreadsheetText::unguarded);
        }
        if (text.indexOf(UNDECODABLE) < 0) {
            return new RawRow(line, number, text, cells, null, null);
        }
        Problem problem = new Problem(Kind.ENCODING, "is not " + encoding);
        return new RawRow(line, number, text.replace(UNDECODABLE, '\uFFFD'), cells, null, problem);
    }

    private RawRow unclosed(String line, int column) {
        return bad(line, Kind.QUOTE, "quote of column " + (column + 1) + " is not closed");
    }

    private RawRow bad(String line, Kind kind, String message) {
        return new RawRow(
                number, number, line.replace(UNDECODABLE, '\uFFFD'), split(line), null, new Problem(kind, message));
    }

    /** Returns the index of the next quote that is not doubled, or -1. */
    private int closingQuote(String line, int from) {
        int at = line.indexOf(quote, from);
        while (at >= 0 && isAt(line, at + 1, quote)) {
            at = line.indexOf(quote, at + 2);
        }
        return at;
    }

    private String unquoted(String cell) {
        return RawRow.strip(cell.indexOf(quote) < 0 ? cell : cell.replace("" + quote + quote, "" + quote));
    }

    private int endOfCell(String line, int from) {
        int end = line.indexOf(separator, from);
        return end < 0 ? line.length() : end;
    }

    private int skipPadding(String line, int from) {
        int at = from;
        while (at < line.length() && line.charAt(at) != separator && RawRow.isPadding(line.charAt(at))) {
            at++;
        }
        return at;
    }

    private static boolean isAt(String line, int index, char expected) {
        return index >= 0 && index < line.length() && line.charAt(index) == expected;
    }

    @Override
    public void close() throws IOException {
        lines.close();
    }
}
