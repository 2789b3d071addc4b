package io.hereabouts.edgeapi;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * A message of a device, from which a publish rule can be guessed, or on which a rule can be tried. Immutable.
 *
 * @param client the publisher's client id
 * @param user the publisher's user name; empty if it has none
 * @param at when the message was received, in the format of RFC 3339
 * @param payload the payload or its beginning, as text, or in Base64 if {@code binary} is true
 * @param truncated whether {@code payload} is only the beginning of the payload
 */
public record SampleMessage(
        String topic, String client, String user, String at, String payload, boolean binary, boolean truncated) {

    /** The size up to which an edge keeps every payload whole. A longer payload is called large. */
    public static final int SMALL_PAYLOAD_BYTES = 8 << 10;

    /** The size of the largest payload that an edge keeps whole. */
    public static final int MAX_PAYLOAD_BYTES = 1 << 20;

    /** The limit on all large payloads together, both in an edge and in an answer. */
    public static final int LARGE_PAYLOADS_BYTES = 2 << 20;

    /** What is kept of a payload that is too large. No rule can be tried on a part, so it is only for display. */
    public static final int EXCERPT_BYTES = 256;

    /** Returns the same message with another payload. */
    public SampleMessage withText(String text) {
        return new SampleMessage(topic, client, user, at, text, /* binary= */ false, /* truncated= */ false);
    }

    /** Returns whether the payload is or was large. */
    public boolean exceedsSmallSize() {
        return truncated || payload.length() > (binary ? (SMALL_PAYLOAD_BYTES + 2) / 3 * 4 : SMALL_PAYLOAD_BYTES);
    }

    SampleMessage excerpt() {
        String start = payload.substring(0, payload.offsetByCodePoints(0, EXCERPT_BYTES));
        return new SampleMessage(topic, client, user, at, start, binary, /* truncated= */ true);
    }

    /**
     * Decodes {@link #payload}.
     *
     * @throws IllegalArgumentException if a binary payload is not in Base64
     */
    public ByteBuffer bytes() {
        return binary ? ByteBuffer.wrap(Base64.getDecoder().decode(payload)) : StandardCharsets.UTF_8.encode(payload);
    }
}
