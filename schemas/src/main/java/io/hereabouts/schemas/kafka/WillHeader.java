package io.hereabouts.schemas.kafka;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;

/**
 * The header that marks a record of {@code publications} as a will. A will is published because its client is gone, so
 * the tracker does not count the will as a sign of life.
 */
public final class WillHeader {

    private static final String NAME = "will";

    private WillHeader() {}

    /** Creates the header. Its value is empty. */
    public static Header create() {
        return new RecordHeader(NAME, new byte[0]);
    }

    public static boolean isIn(Headers headers) {
        return headers.lastHeader(NAME) != null;
    }
}
