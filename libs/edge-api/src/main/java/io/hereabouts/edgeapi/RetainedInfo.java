package io.hereabouts.edgeapi;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A retained message, as an edge describes it to an operator.
 *
 * @param entity null for a message without an entity
 * @param publisher the client id
 * @param at when an edge received the message, in ISO 8601
 * @param expires when the message expires, in ISO 8601; null if it does not
 * @param bytes the size of the whole payload
 * @param preview the first {@value #PREVIEW_BYTES} bytes of the payload, or {@value #MAP_PREVIEW_BYTES} for a map,
 *     decoded as UTF-8
 * @param geofence {@code CIRCLE (lon lat, meters)}, or simplified polygons in WKT; null unless the list is for a map
 */
public record RetainedInfo(
        String topic,
        @Nullable String entity,
        String publisher,
        String at,
        @Nullable String expires,
        int bytes,
        String preview,
        @Nullable String geofence) {

    public static final int PREVIEW_BYTES = 100;
    public static final int MAP_PREVIEW_BYTES = 1_000;

    /**
     * One page of retained messages, sorted by topic name and entity.
     *
     * @param next the cursor of the next page; null on the last page
     */
    public record Listing(
            List<RetainedInfo> messages, @Nullable String next) {}

    /**
     * The answer of an edge, which clears a limited number of messages for each request.
     *
     * @param next the parameter {@code after} for the next request; null if no message is left
     */
    public record Cleared(int messages, @Nullable String next) {}
}
