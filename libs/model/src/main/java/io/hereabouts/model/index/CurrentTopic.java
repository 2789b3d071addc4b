package io.hereabouts.model.index;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Matches topic filters against the topic name of the publication that is being routed. One instance is reused for all
 * lookups. Not thread-safe.
 *
 * <p>Results normally come from the {@link TopicCache}. If each of many devices has its own topic name, however, a
 * cache lookup takes longer than matching one topic filter, and most publications are tested against only one. With a
 * large cache, the first topic filter is therefore matched directly, and the cache is used only for further filters.
 */
final class CurrentTopic {

    private static final int NONE = -1;

    private final TopicFilters filters;
    private final TopicCache cache;

    private byte[] bytes = new byte[0];
    private int from;
    private int length;

    private int first = NONE;
    private boolean firstMatches;
    private TopicCache.@Nullable Entry cached;

    CurrentTopic(TopicFilters filters, TopicCache cache) {
        this.filters = filters;
        this.cache = cache;
    }

    /**
     * Starts on the next topic name, which is given as a range of UTF-8 bytes.
     *
     * @return the cache entry of the topic name, or null if the cache is so large that the lookup is deferred
     */
    TopicCache.@Nullable Entry next(byte[] in, int begin, int size) {
        if (!cache.isLarge()) {
            return cache.get(in, begin, size);
        }
        bytes = in;
        from = begin;
        length = size;
        first = NONE;
        cached = null;
        return null;
    }

    /**
     * Returns whether the topic filter with this code matches the current topic name.
     *
     * @param known the result of {@link #next} or {@link #find}
     */
    boolean matches(TopicCache.@Nullable Entry known, int filter) {
        return known == null ? matchesUnknown(filter) : cache.matches(known, filter);
    }

    private boolean matchesUnknown(int filter) {
        if (first == NONE) {
            first = filter;
            firstMatches = filters.matches(filter, new String(bytes, from, length, StandardCharsets.UTF_8));
        }
        return filter == first ? firstMatches : cache.matches(find(), filter);
    }

    /** Returns the cache entry of the current topic name. Call this method only if {@link #next} returned null. */
    TopicCache.Entry find() {
        if (cached == null) {
            cached = cache.get(bytes, from, length);
        }
        return cached;
    }
}
