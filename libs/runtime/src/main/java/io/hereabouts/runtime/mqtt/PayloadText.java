package io.hereabouts.runtime.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.Base64;

/**
 * A payload, or its beginning, in a form that fits into JSON. Immutable.
 *
 * @param text the payload as text, or in Base64 if it is binary
 * @param isBinary whether the payload is not valid UTF-8, or has control characters other than white space
 */
public record PayloadText(String text, boolean isBinary) {

    /**
     * Converts the remaining bytes of a buffer, without changing the buffer.
     *
     * @param isCut whether the bytes are only the beginning of a payload; a character that the cut splits is omitted
     */
    public static PayloadText of(ByteBuffer bytes, boolean isCut) {
        CharBuffer text = CharBuffer.allocate(bytes.remaining());
        boolean isBinary =
                UTF_8.newDecoder().decode(bytes.duplicate(), text, !isCut).isError()
                        || text.flip().chars().anyMatch(c -> c < ' ' && !Character.isWhitespace(c));
        return new PayloadText(
                (isBinary ? UTF_8.decode(Base64.getEncoder().encode(bytes.duplicate())) : text).toString(), isBinary);
    }
}
