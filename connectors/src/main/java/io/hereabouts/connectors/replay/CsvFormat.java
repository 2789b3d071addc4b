package io.hereabouts.connectors.replay;

import java.nio.charset.Charset;
import java.util.List;

/**
 * The dialect of a CSV file. Immutable.
 *
 * @param separator the character between columns
 * @param quote the character that encloses a value which contains the separator
 * @param encoding the file's encoding, in which line ends and separators must be single ASCII bytes
 * @param decimalComma whether numbers are written as {@code 1,5} and not as {@code 1.5}
 * @param header the column names for a file without a header line; empty if the first line contains them
 */
public record CsvFormat(char separator, char quote, Charset encoding, boolean decimalComma, List<String> header) {

    public CsvFormat {
        header = List.copyOf(header);
    }

    LineSplitter splitter() {
        return new LineSplitter(separator, quote);
    }
}
