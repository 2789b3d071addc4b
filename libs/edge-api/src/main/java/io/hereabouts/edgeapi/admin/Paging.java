package io.hereabouts.edgeapi.admin;

import io.hereabouts.runtime.http.HttpStatusException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a list.
 *
 * @param offset the index of the first item
 * @param limit the maximum number of items, from 0 to {@value #MAX_LIMIT}
 */
public record Paging(int offset, int limit) {

    public static final int MAX_LIMIT = 1_000;
    private static final int DEFAULT_LIMIT = 100;

    /**
     * One page of a list.
     *
     * @param total the number of items in the whole list
     */
    public record Page<T>(int total, List<T> items) {}

    /**
     * Parses the query parameters {@code offset} and {@code limit}. If they are null, they default to 0 and 100.
     *
     * @throws HttpStatusException 400, naming the query parameter that is out of range
     */
    public static Paging parse(@Nullable String offset, @Nullable String limit) {
        return new Paging(
                offset == null ? 0 : number("offset", offset, 999_999_999),
                limit == null ? DEFAULT_LIMIT : number("limit", limit, MAX_LIMIT));
    }

    private static int number(String name, String text, int max) {
        if (!text.matches("\\d{1,9}") || Integer.parseInt(text) > max) {
            throw new HttpStatusException(400, name + " is '" + text + "', expected 0 to " + max);
        }
        return Integer.parseInt(text);
    }

    /**
     * Returns the part of this request that falls into a sublist, with an offset relative to that sublist. The limit is
     * 0 if the request does not overlap the sublist.
     *
     * @param start the index in the whole list at which the sublist begins
     * @param size the length of the sublist
     */
    public Paging within(int start, int size) {
        int from = Math.max(0, offset - start);
        return new Paging(from, Math.max(0, Math.min(size, offset + limit - start) - from));
    }

    public <T> List<T> of(List<T> all) {
        return all.stream().skip(offset).limit(limit).toList();
    }
}
