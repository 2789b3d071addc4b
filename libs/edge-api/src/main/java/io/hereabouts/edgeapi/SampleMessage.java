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

    /** The size of the largest payload that an edge keeps whole. */
    public static final int MAX_PAYLOAD_BYTES = 8 << 10;

    /**
     * Decodes {@link #payload}.
     *
     * @throws IllegalArgumentException if a binary payload is not in Base64
     */
    public ByteBuffer bytes() {
        return binary ? ByteBuffer.wrap(Base64.getDecoder().decode(payload)) : StandardCharsets.UTF_8.encode(payload);
    }
}
