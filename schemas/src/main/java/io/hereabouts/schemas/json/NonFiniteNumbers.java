package io.hereabouts.schemas.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replaces words such as {@code nan} and {@code -inf} in JSON by {@code null}. Firmware prints them when a sensor
 * fails, and a parser would refuse the whole payload. Jackson's own option accepts only {@code NaN} and
 * {@code Infinity}, and keeps them as numbers.
 *
 * <p>Only the members of objects and arrays are replaced, so strings and a payload that is a single word stay as they
 * are. Pass the result only to a JSON parser, because a text in another format can change too. Takes linear time.
 * Stateless.
 */
public final class NonFiniteNumbers {

    /** The words of C, Python, JavaScript and Arduino, in lowercase. A word precedes those that it begins with. */
    private static final List<String> WORDS = List.of("nan(ind)", "nan", "infinity", "inf", "ovf");

    private static final byte[] NULL = "null".getBytes(UTF_8);

    private NonFiniteNumbers() {}

    /** Returns whether the remaining bytes are just one of the words, apart from white space. */
    public static boolean isWord(ByteBuffer text) {
        int begin = endOfSpace(text, text.position());
        int end = endOfWord(text, begin);
        return end > begin && endOfSpace(text, end) == text.limit();
    }

    /** Returns the text with nulls. */
    public static String asNulls(String json) {
        byte[] replaced = replace(UTF_8.encode(json));
        return replaced == null ? json : new String(replaced, UTF_8);
    }

    /** Returns UTF-8 with nulls; the same array if there is nothing to replace. */
    public static byte[] asNulls(byte[] json) {
        byte[] replaced = replace(ByteBuffer.wrap(json));
        return replaced == null ? json : replaced;
    }

    /** Returns the remaining bytes with nulls; the same buffer if there is nothing to replace. Changes no buffer. */
    public static ByteBuffer asNulls(ByteBuffer json) {
        byte[] replaced = replace(json);
        return replaced == null ? json : ByteBuffer.wrap(replaced);
    }

    /** Returns null if there is nothing to replace. */
    private static byte @Nullable [] replace(ByteBuffer json) {
        ByteArrayOutputStream replaced = null;
        int copied = json.position();
        int index = copied;
        while (index < json.limit()) {
            byte next = json.get(index++);
            if (next == '"') {
                index = endOfString(json, index);
            } else if (next == ':' || next == ',' || next == '[') {
                int begin = endOfSpace(json, index);
                index = endOfWord(json, begin);
                if (index > begin) {
                    replaced = replaced == null ? new ByteArrayOutputStream(json.remaining()) : replaced;
                    replaced.writeBytes(bytesOf(json, copied, begin));
                    replaced.writeBytes(NULL);
                    copied = index;
                }
            }
        }
        if (replaced == null) {
            return null;
        }
        replaced.writeBytes(bytesOf(json, copied, json.limit()));
        return replaced.toByteArray();
    }

    private static int endOfString(ByteBuffer json, int begin) {
        int index = begin;
        while (index < json.limit() && json.get(index) != '"') {
            index += json.get(index) == '\\' ? 2 : 1;
        }
        return index + 1;
    }

    private static int endOfSpace(ByteBuffer json, int begin) {
        int index = begin;
        while (Character.isWhitespace(charAt(json, index))) {
            index++;
        }
        return index;
    }

    /** Returns the index after one of the {@link #WORDS} with an optional sign, or else {@code begin}. */
    private static int endOfWord(ByteBuffer json, int begin) {
        int first = charAt(json, begin) == '-' || charAt(json, begin) == '+' ? begin + 1 : begin;
        if (Character.isLetter(charAt(json, first))) {
            for (String word : WORDS) {
                if (isAt(json, first, word)) {
                    return first + word.length();
                }
            }
        }
        return begin;
    }

    private static boolean isAt(ByteBuffer json, int begin, String word) {
        for (int index = 0; index < word.length(); index++) {
            if (Character.toLowerCase(charAt(json, begin + index)) != word.charAt(index)) {
                return false;
            }
        }
        return true;
    }

    /** Returns a byte as a character; U+0000 beyond the end. */
    private static char charAt(ByteBuffer json, int index) {
        return index < json.limit() ? (char) Byte.toUnsignedInt(json.get(index)) : '\0';
    }

    private static byte[] bytesOf(ByteBuffer json, int begin, int end) {
        byte[] bytes = new byte[end - begin];
        json.get(begin, bytes);
        return bytes;
    }
}
