package io.hereabouts.connectors.replay;

import io.hereabouts.connectors.replay.BadLineException.Kind;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits a line of CSV into its values, as in RFC 4180: a value may be quoted, and a quote inside it is doubled. Line
 * breaks inside quotes are not supported, so that an unclosed quote invalidates only its own line. That is why a
 * replay does not use {@code CsvReader}, which cannot continue after a malformed row. Immutable.
 *
 * @param separator the character between values
 * @param quote the character that encloses a quoted value
 */
record LineSplitter(char separator, char quote) {

    List<String> split(String line) throws BadLineException {
        List<String> values = new ArrayList<>();
        int at = 0;
        while (true) {
            if (at < line.length() && line.charAt(at) == quote) {
                at = quoted(line, at + 1, values);
            } else {
                int end = line.indexOf(separator, at);
                values.add(line.substring(at, end < 0 ? line.length() : end));
                at = end < 0 ? line.length() : end;
            }
            if (at == line.length()) {
                return values;
            }
            at++;
        }
    }

    /**
     * Parses a quoted value whose content begins at index {@code from}, and adds it to the list. Returns the index
     * after the closing quote.
     */
    private int quoted(String line, int from, List<String> values) throws BadLineException {
        StringBuilder value = new StringBuilder();
        int at = from;
        while (true) {
            int end = line.indexOf(quote, at);
            if (end < 0) {
                throw new BadLineException(Kind.COLUMNS, "quote of column " + (values.size() + 1) + " is not closed");
            }
            value.append(line, at, end);
            boolean twice = end + 1 < line.length() && line.charAt(end + 1) == quote;
            if (!twice) {
                if (end + 1 < line.length() && line.charAt(end + 1) != separator) {
                    throw new BadLineException(
                            Kind.COLUMNS, "column " + (values.size() + 1) + " has text after its closing quote");
                }
                values.add(value.toString());
                return end + 1;
            }
            value.append(quote);
            at = end + 2;
        }
    }
}
