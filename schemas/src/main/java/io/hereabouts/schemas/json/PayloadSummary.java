package io.hereabouts.schemas.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one pass of a JSON parser finds out about any payload. The pass takes time linear in the payload. Immutable, as
 * long as nobody changes the bytes or the names.
 *
 * @param bytes the payload
 * @param json the payload with nulls in place of its {@link NonFiniteNumbers}; null if that is not JSON in UTF-8
 * @param hasNonFiniteNumbers whether {@code json} differs from the payload
 * @param isPortable false if strict readers, such as PostgreSQL's jsonb, can refuse {@code json}, because it has an
 *     escaped U+0000, an unpaired surrogate, or an exponent that is longer than {@code e-999}
 * @param names the names of the top-level fields; null if {@code json} is not an object
 * @param content a hash for which the spacing of an object or an array, the order of its members and the notation of
 *     its numbers do not count, because a device's log rarely has the same bytes as its messages. The history stores
 *     this hash, so it must not change.
 */
@SuppressWarnings("ArrayRecordComponent") // Summaries are never compared.
public record PayloadSummary(
        byte[] bytes,
        @Nullable String json,
        boolean hasNonFiniteNumbers,
        boolean isPortable,
        @Nullable Set<String> names,
        long content) {

    private static final HashFunction HASH = Hashing.farmHashFingerprint64();
    private static final String FIRST_CHARACTERS = "{[\"-0123456789tfn \t\r\n";
    private static final int MAX_EXPONENT_LENGTH = "e-999".length();

    /** Reads a copy of the remaining bytes of a buffer, without changing the buffer. */
    public static PayloadSummary of(ByteBuffer payload) {
        byte[] bytes = new byte[payload.remaining()];
        payload.get(payload.position(), bytes);
        // A parser is expensive to create and to fail, and most other payloads differ from JSON in their first byte.
        if (bytes.length == 0 || FIRST_CHARACTERS.indexOf(bytes[0]) < 0) {
            return ofOther(bytes, hashOf(bytes));
        }
        byte[] withNulls = NonFiniteNumbers.asNulls(bytes);
        String text = new String(withNulls, UTF_8);
        // The parser takes bytes with zeros for UTF-16 or UTF-32.
        boolean isUtf8 = text.indexOf('\0') < 0
                && (text.indexOf('\uFFFD') < 0 || Arrays.equals(text.getBytes(UTF_8), withNulls));
        try (JsonParser parser =
                isUtf8 ? JsonMappers.PAYLOADS.createParser(text) : JsonMappers.PAYLOADS.createParser(withNulls)) {
            Pass pass = new Pass(parser, text.contains("\\u"));
            JsonToken first = parser.nextToken();
            Set<String> names = first == JsonToken.START_OBJECT ? new HashSet<>() : null;
            long hash = first == null ? 0 : pass.read(first, names);
            if (first == null || parser.nextToken() != null) {
                return ofOther(bytes, hashOf(bytes));
            }
            long content = bytes[0] == '{' || bytes[0] == '[' ? hash : hashOf(bytes);
            return isUtf8
                    ? new PayloadSummary(bytes, text, !Arrays.equals(withNulls, bytes), pass.isPortable, names, content)
                    : ofOther(bytes, content);
        } catch (IOException e) {
            return ofOther(bytes, hashOf(bytes));
        }
    }

    private static PayloadSummary ofOther(byte[] bytes, long content) {
        return new PayloadSummary(
                bytes, /* json= */ null, /* hasNonFiniteNumbers= */ false, /* isPortable= */ false, null, content);
    }

    private static long hashOf(byte[] bytes) {
        return HASH.hashBytes(bytes).asLong();
    }

    private static long combine(long first, long second) {
        return HASH.hashLong(HASH.hashLong(first).asLong() + second).asLong();
    }

    private static final class Pass {
        private final JsonParser parser;
        private final boolean hasEscapes;
        boolean isPortable = true;

        Pass(JsonParser parser, boolean hasEscapes) {
            this.parser = parser;
            this.hasEscapes = hasEscapes;
        }

        /**
         * Reads the value that begins at the parser's current token, and returns its hash.
         *
         * @param names receives the field names of the value, but not those of nested values
         */
        long read(JsonToken token, @Nullable Set<String> names) throws IOException {
            long hash = 0;
            switch (token) {
                case START_OBJECT -> {
                    for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
                        if (names != null) {
                            names.add(name);
                        }
                        hash += combine(readText(name), read(parser.nextToken(), null));
                    }
                }
                case START_ARRAY -> {
                    for (JsonToken next = parser.nextToken(); next != JsonToken.END_ARRAY; next = parser.nextToken()) {
                        hash = combine(hash, read(next, null));
                    }
                }
                case VALUE_NUMBER_INT -> {
                    // A double would round an id of 16 or more digits.
                    return parser.getTextLength() > 15
                            ? readText(parser.getText())
                            : Double.doubleToLongBits(parser.getDoubleValue());
                }
                case VALUE_NUMBER_FLOAT -> {
                    String number = parser.getText();
                    int exponent = Math.max(number.indexOf('e'), number.indexOf('E'));
                    isPortable &= exponent < 0 || number.length() - exponent <= MAX_EXPONENT_LENGTH;
                    return Double.doubleToLongBits(parser.getDoubleValue());
                }
                default -> hash = readText(parser.getText());
            }
            return combine(token.id(), hash);
        }

        private long readText(String text) {
            if (hasEscapes) {
                isPortable &= text.codePoints().noneMatch(c -> c == 0 || Character.getType(c) == Character.SURROGATE);
            }
            return hashOf(text.getBytes(UTF_8));
        }
    }
}
