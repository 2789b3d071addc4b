package io.hereabouts.connectors.replay;

import io.hereabouts.runtime.settings.StrictObject;
import java.nio.charset.Charset;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.StandardCharsets;
import java.nio.charset.UnsupportedCharsetException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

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

    static final CsvFormat DEFAULT = new CsvFormat(',', '"', StandardCharsets.UTF_8, false, List.of());

    public CsvFormat {
        header = List.copyOf(header);
    }

    /** Parses the keys for CSV in the {@code file} of a mapping. Problems are recorded in {@code file}. */
    static CsvFormat read(StrictObject file) {
        char separator = character(file, "separator").orElse(DEFAULT.separator);
        char quote = character(file, "quote").orElse(DEFAULT.quote);
        if (separator == quote) {
            file.problem("quote", "must differ from the separator");
        }
        Charset encoding = file.parsed("encoding", CsvFormat::charset).orElse(DEFAULT.encoding);
        return new CsvFormat(
                separator, quote, encoding, file.oneOf("decimal", ".", ",").equals(","), file.texts("header"));
    }

    private static Optional<Character> character(StrictObject file, String key) {
        // Unlike StrictObject.text, texts accepts a tab or a space in YAML.
        String text = String.join(" ", file.texts(key));
        if (text.matches("[\\p{ASCII}&&[^\r\n]]")) {
            return Optional.of(text.charAt(0));
        }
        if (file.has(key)) {
            file.problem(key, "expected one ASCII character, found '" + text + "'");
        }
        return Optional.empty();
    }

    private static Charset charset(String name) {
        try {
            Charset charset = Charset.forName(name);
            if (charset.canEncode() && Arrays.equals("\r\n;,\"".getBytes(charset), new byte[] {13, 10, 59, 44, 34})) {
                return charset;
            }
            throw new IllegalArgumentException(name + " is not a superset of ASCII");
        } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
            throw new IllegalArgumentException(
                    "'" + name + "' is not known, expected one such as UTF-8 or ISO-8859-1", e);
        }
    }

    LineSplitter splitter() {
        return new LineSplitter(separator, quote);
    }
}
