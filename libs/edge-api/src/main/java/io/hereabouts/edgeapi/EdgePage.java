package io.hereabouts.edgeapi;

import io.hereabouts.runtime.http.Paging;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of a list, as the HTTP endpoint of an edge returns it.
 *
 * @param total the number of items in the edge's whole list
 * @param next the cursor of the next page; null if this edge has no further items. Its key begins with the edge id, so
 *     the cursor is a position in the joined list of all edges, and every edge accepts it.
 */
public record EdgePage<T>(
        int total, List<T> items, @Nullable String next) {

    public static <T> EdgePage<T> of(int total, Paging.Page<T> page) {
        return new EdgePage<>(total, page.items(), page.next());
    }
}
