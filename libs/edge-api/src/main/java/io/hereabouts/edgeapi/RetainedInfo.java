package io.hereabouts.edgeapi;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A retained message, as an edge describes it to an operator.
 *
 * @param entity null for a message without an entity
 * @param publisher the client id
 * @param at when an edge received the message, in ISO 8601
 * @param expires when the message expires, in ISO 8601; null if it does not, or if it was written directly to Kafka
 * @param bytes the size of the whole payload
 * @param preview the first {@value #PREVIEW_BYTES} bytes of the payload, decoded as UTF-8
 */
public record RetainedInfo(
        String topic,
        @Nullable String entity,
        String publisher,
        String at,
        @Nullable String expires,
        int bytes,
        String preview) {

    public static final int PREVIEW_BYTES = 100;

    /**
     * One page of retained messages, sorted by topic name and entity.
     *
     * @param next the cursor of the next page; null on the last page
     */
    public record Listing(List<RetainedInfo> messages, @Nullable String next) {}

    /**
     * The answer of an edge, which clears a limited number of messages for each request.
     *
     * @param next the parameter {@code after} for the next request; null if no message is left
     */
    public record Cleared(int messages, @Nullable String next) {}
}
