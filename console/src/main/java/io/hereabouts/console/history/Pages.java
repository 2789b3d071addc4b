package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.history.Cursor;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryPage;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.world.WorldUnavailableException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The result of a query, which is read from the database one page at a time. */
interface Pages {

    /**
     * The items of one page, as they appear in a JSON answer.
     *
     * @param next the parameter {@code after} for the next page; null on the last page
     */
    record Items(List<ObjectNode> list, @Nullable String next) {

        /**
         * Converts some rows of a page into JSON. The page ends early if it spends an {@link AnswerBudget}.
         *
         * @param listed those rows of the page that the request selects, in their order
         */
        static <T> Items of(
                HistoryPage<T> page, List<T> listed, Function<T, ObjectNode> json, Function<T, Object> cursor) {
            return of(page, listed, json, cursor, AnswerBudget.ofPage(Request.JSON));
        }

        /** @param budget must not be spent yet */
        static <T> Items of(
                HistoryPage<T> page,
                List<T> listed,
                Function<T, ObjectNode> json,
                Function<T, Object> cursor,
                AnswerBudget budget) {
            List<ObjectNode> list = budget.take(listed.stream().map(json));
            if (list.size() < listed.size()) {
                return new Items(list, cursor.apply(listed.get(list.size() - 1)).toString());
            }
            return new Items(
                    list, page.hasMore() ? cursor.apply(page.items().getLast()).toString() : null);
        }
    }

    /**
     * Reads a page.
     *
     * @param after {@link Items#next} of the previous page, or null for the first page
     */
    Items read(@Nullable String after, int limit) throws HistoryException, WorldUnavailableException;

    /** Parses {@code after} for a list that is ordered by time, or rejects the request with status 400. */
    static Cursor.@Nullable Token cursor(@Nullable String after) {
        return after == null ? null : Request.parsed("after", () -> Cursor.Token.parse(after));
    }

    /** Parses the id in the cursor of a list that is ordered by entity, or rejects the request with status 400. */
    static EntityId entityInCursor(String id) {
        try {
            return EntityId.of(id);
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, "after: expected the value of 'next' from the previous page");
        }
    }
}
