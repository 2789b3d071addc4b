package io.hereabouts.table;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The first rows of a CSV file with a header, and the encoding and separator with which they were read. Immutable.
 *
 * @param table the rows that have as many values as the header
 */
public record CsvSample(Charset encoding, char separator, TableSample table) {

    private static final int MAX_COLUMNS = 2_000;
    private static final int MAX_ENCODING_SEARCH_BYTES = 128 << 20;

    /**
     * The encoding that is assumed for a file that is not Unicode. Excel writes it in Western countries, and it
     * contains all printable characters of ISO 8859-1.
     */
    private static final Charset WINDOWS = Charset.forName("windows-1252");

    /**
     * Reads the first rows of a CSV file. To guess the separator, this method tries the comma, the semicolon, the tab
     * and the vertical bar. It chooses the separator with which the most rows have as many values as the header.
     *
     * @param in the uncompressed file, which the caller closes
     * @param encoding the character encoding, or null to guess it
     * @param separator the separator of the values, or null to guess it
     * @throws IOException if the file cannot be read, or its header has more than 2,000 columns or 2 MiB
     */
    public static CsvSample read(InputStream in, @Nullable Charset encoding, @Nullable Character separator)
            throws IOException {
        byte[] head = in.readNBytes(TableSample.MAX_BYTES);
        Charset charset = encoding == null ? guessEncoding(head, in) : encoding;
        String text = new String(head, charset);
        // If the size limit was reached, the last line is probably incomplete and is dropped.
        String lines = head.length < TableSample.MAX_BYTES
                ? text
                : text.substring(0, Math.max(text.lastIndexOf('\n'), text.lastIndexOf('\r')) + 1);
        if (lines.isEmpty() && head.length == TableSample.MAX_BYTES) {
            throw new IOException("the header is longer than " + (TableSample.MAX_BYTES >> 20) + " MiB");
        }
        CsvSample best = Collections.max(
                (separator == null ? Stream.of(',', ';', '\t', '|') : Stream.of(separator))
                        .map(each -> new CsvSample(charset, each, parse(lines, each)))
                        .toList(),
                Comparator.comparing((CsvSample each) -> each.table.columns().size() > 1)
                        .thenComparingInt(each -> each.table.rows().size())
                        .thenComparingInt(each -> each.table.columns().size()));
        if (best.table.columns().size() > MAX_COLUMNS) {
            throw new IOException("the header has more than " + MAX_COLUMNS + " columns");
        }
        return best;
    }

    /**
     * Guesses the encoding of a file. A UTF-16 byte order mark means UTF-16. Otherwise, the result is UTF-8 unless the
     * first non-ASCII character is invalid in UTF-8. That character may come long after {@code head}, so {@code rest}
     * is searched too.
     */
    private static Charset guessEncoding(byte[] head, InputStream rest) throws IOException {
        if (head.length >= 2 && ((head[0] == -1 && head[1] == -2) || (head[0] == -2 && head[1] == -1))) {
            return UTF_16;
        }
        InputStream in = new SequenceInputStream(new ByteArrayInputStream(head), rest);
        for (int searched = 0; searched < MAX_ENCODING_SEARCH_BYTES; ) {
            byte[] block = in.readNBytes(1 << 16);
            for (int i = 0; i < block.length; i++) {
                if (block[i] < 0) {
                    byte[] character =
                            new SequenceInputStream(new ByteArrayInputStream(block, i, block.length), in).readNBytes(4);
                    return new String(character, UTF_8).charAt(0) == '\uFFFD' ? WINDOWS : UTF_8;
                }
            }
            if (block.length == 0) {
                break;
            }
            searched += block.length;
        }
        return UTF_8;
    }

    private static TableSample parse(String text, char separator) {
        try (CsvReader reader = new CsvReader(new StringReader(text), separator, CsvReader.Tolerance.BROKEN_QUOTES)) {
            List<String> header = reader.header();
            List<Map<String, String>> rows = new ArrayList<>();
            Map<String, String> row;
            while (rows.size() < TableSample.MAX_ROWS && (row = reader.next()) != null) {
                if (reader.width() == header.size()) {
                    rows.add(row);
                }
            }
            return new TableSample(
                    header.stream().filter(name -> !name.isBlank()).toList(), rows);
        } catch (IOException e) {
            throw new UncheckedIOException("a lenient parser failed on text in memory", e);
        }
    }
}
