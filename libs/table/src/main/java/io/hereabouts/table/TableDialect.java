package io.hereabouts.table;

import java.nio.charset.Charset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a table is written. {@link Table} detects what is null or empty here. Immutable.
 *
 * @param encoding the character encoding of a CSV file
 * @param separator the character between the cells of a CSV file
 * @param quote the character that encloses a cell which contains the separator or a line break
 * @param header the names of the columns, for a file that has no header row
 * @param decimalMark the decimal mark of the numbers that are written as text
 * @param sheet the name of a workbook's sheet
 * @param multiline true if the lines of a quoted cell belong to it even if they look like rows between stray quotes
 */
public record TableDialect(
        @Nullable Charset encoding,
        @Nullable Character separator,
        char quote,
        List<String> header,
        @Nullable DecimalMark decimalMark,
        @Nullable String sheet,
        boolean multiline) {

    /** The dialect that declares nothing. */
    public static final TableDialect DETECT = new TableDialect(null, null, '"', List.of(), null, null, false);

    public TableDialect {
        header = List.copyOf(header);
    }

    public TableDialect withEncoding(@Nullable Charset encoding) {
        return new TableDialect(encoding, separator, quote, header, decimalMark, sheet, multiline);
    }

    public TableDialect withSeparator(@Nullable Character separator) {
        return new TableDialect(encoding, separator, quote, header, decimalMark, sheet, multiline);
    }

    public TableDialect withQuote(char quote) {
        return new TableDialect(encoding, separator, quote, header, decimalMark, sheet, multiline);
    }

    public TableDialect withHeader(List<String> header) {
        return new TableDialect(encoding, separator, quote, header, decimalMark, sheet, multiline);
    }

    public TableDialect withDecimalMark(@Nullable DecimalMark decimalMark) {
        return new TableDialect(encoding, separator, quote, header, decimalMark, sheet, multiline);
    }

    public TableDialect withMultiline(boolean multiline) {
        return new TableDialect(encoding, separator, quote, header, decimalMark, sheet, multiline);
    }

    public TableDialect withSheet(@Nullable String sheet) {
        return new TableDialect(encoding, separator, quote, header, decimalMark, sheet, multiline);
    }
}
