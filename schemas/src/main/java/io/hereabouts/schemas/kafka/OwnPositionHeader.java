package io.hereabouts.schemas.kafka;

import org.apache.kafka.common.header.Headers;

/**
 * The header that marks a record of {@code state} whose entity has had a live fix of its own.
 * Edges do not let the location of a client move such an entity.
 */
public final class OwnPositionHeader {

    private static final String NAME = "own-position";

    private OwnPositionHeader() {}

    /** Adds the header. Its value is empty. */
    public static void write(Headers headers) {
        headers.add(NAME, new byte[0]);
    }

    public static boolean isIn(Headers headers) {
        return headers.lastHeader(NAME) != null;
    }
}
