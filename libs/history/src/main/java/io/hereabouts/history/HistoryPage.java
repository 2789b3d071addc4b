package io.hereabouts.history;

import java.util.List;

/**
 * A part of a list. Immutable.
 *
 * @param hasMore whether the list continues after the last item
 */
public record HistoryPage<T>(List<T> items, boolean hasMore) {

    /** Returns a page with up to {@code limit} items. The list must have a further item if one exists. */
    static <T> HistoryPage<T> first(int limit, List<T> items) {
        return new HistoryPage<>(List.copyOf(items.subList(0, Math.min(limit, items.size()))), items.size() > limit);
    }
}
