package io.hereabouts.table;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;
import org.jspecify.annotations.Nullable;

/** Turns bytes into text. {@link Encodings} finds the encoding unless it is declared. Thread-safe. */
public final class Texts {

    private Texts() {}

    /**
     * Reads a file that fits in memory.
     *
     * @throws DialectException if the file is not text
     */
    public static String read(Path file) throws IOException {
        return decode(Files.readAllBytes(file), null);
    }

    /**
     * Opens a stream of any size without guessing: it is UTF-8, unless a byte order mark says otherwise. Invalid bytes
     * become U+FFFD, so that they spoil only their line. Closing the reader closes the stream.
     */
    public static BufferedReader openUnicode(InputStream in) throws IOException {
        BOMInputStream marked = marked(in);
        return new BufferedReader(new InputStreamReader(marked, markedEncoding(marked)));
    }

    /**
     * Decodes secrets and user names, for which a wrong guess would go unnoticed. The bytes are UTF-8, unless a byte
     * order mark says otherwise.
     *
     * @throws DialectException if the bytes are not valid; the message names the line
     */
    public static String decodeUnicode(byte[] bytes) throws IOException {
        return decode(bytes, markedEncoding(marked(new ByteArrayInputStream(bytes))));
    }

    private static BOMInputStream marked(InputStream in) throws IOException {
        return BOMInputStream.builder()
                .setInputStream(in)
                .setByteOrderMarks(
                        ByteOrderMark.UTF_32LE,
                        ByteOrderMark.UTF_32BE,
                        ByteOrderMark.UTF_8,
                        ByteOrderMark.UTF_16LE,
                        ByteOrderMark.UTF_16BE)
                .get();
    }

    private static Charset markedEncoding(BOMInputStream in) throws IOException {
        return Charset.forName(in.hasBOM() ? in.getBOMCharsetName() : "UTF-8");
    }

    /**
     * Returns the text of some bytes, without a byte order mark.
     *
     * @param declared the encoding that a user or a server has declared, or null to detect it
     * @throws DialectException if the bytes are not valid in the encoding; the message names the line
     */
    public static String decode(byte[] bytes, @Nullable Charset declared) throws IOException {
        Charset encoding =
                declared == null ? encodingOf(new ByteArrayInputStream(bytes), /* mayQuote= */ false) : declared;
        ByteBuffer input = ByteBuffer.wrap(bytes);
        try {
            String text = encoding.newDecoder().decode(input).toString();
            return text.startsWith("\uFEFF") ? text.substring(1) : text;
        } catch (CharacterCodingException e) {
            long line = (new String(bytes, 0, input.position(), encoding) + "?")
                    .lines()
                    .count();
            throw new DialectException(
                    DialectException.Setting.ENCODING,
                    "line " + line + " is not " + encoding + "; save the text as UTF-8");
        }
    }

    /**
     * Detects the encoding of a stream from at most its first 128 MiB. The caller closes the stream.
     *
     * @param mayQuote whether an error may show a word of the text; false if the text may have passwords
     * @throws DialectException if the text does not show its encoding
     */
    static Charset encodingOf(InputStream in, boolean mayQuote) throws IOException {
        BOMInputStream marked = marked(in);
        return marked.hasBOM() ? markedEncoding(marked) : Encodings.of(marked, mayQuote);
    }
}
