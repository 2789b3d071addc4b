package io.hereabouts.runtime.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a list in memory, as the query parameters {@code after} and {@code limit} give it.
 *
 * @param after the position at which the page begins
 * @param limit the maximum number of items, from 0 to {@value #MAX_LIMIT}
 */
public record Paging(Cursor after, int limit) {

    public static final int MAX_LIMIT = 1_000;
    private static final int DEFAULT_LIMIT = 100;

    /**
     * One page of a list.
     *
     * @param next the parameter {@code after} for the next page; null on the last page
     */
    public record Page<T>(List<T> items, @Nullable String next) {}

    /**
     * The position of an item in a sorted list. It stays valid when items with other keys are added or removed.
     *
     * @param key the item's sort key. It is truncated to fit into a URL, because a client id can have 64 KiB.
     * @param index the number of earlier items that have the same truncated key
     */
    public record Cursor(String key, int index) {

        public static final Cursor START = new Cursor("", 0);

        private static final int MAX_CODE_POINTS = 512;
        private static final Pattern DECODED = Pattern.compile("(\\d{1,9}):(.*)", Pattern.DOTALL);

        public Cursor {
            if (key.codePointCount(0, key.length()) > MAX_CODE_POINTS) {
                key = key.substring(0, key.offsetByCodePoints(0, MAX_CODE_POINTS));
            }
        }

        /**
         * Parses a token that {@link #toString} has created.
         *
         * @throws HttpStatusException 400 if the text is not such a token
         */
        public static Cursor parse(String token) {
            boolean isBase64 = token.matches("[\\w-]*") && token.length() % 4 != 1;
            Matcher parts =
                    DECODED.matcher(isBase64 ? new String(Base64.getUrlDecoder().decode(token), UTF_8) : "");
            if (!parts.matches()) {
                throw new HttpStatusException(400, "after: expected the value of 'next' in the previous page");
            }
            return new Cursor(parts.group(2), Integer.parseInt(parts.group(1)));
        }

        private Cursor following(@Nullable Cursor previous) {
            return previous != null && previous.key.equals(key) ? new Cursor(key, previous.index + 1) : this;
        }

        /** Returns this position as an opaque token that needs no escaping in a URL. */
        @Override
        public String toString() {
            return Base64.getUrlEncoder().withoutPadding().encodeToString((index + ":" + key).getBytes(UTF_8));
        }
    }

    public static Paging first(int limit) {
        return new Paging(Cursor.START, limit);
    }

    /** Parses the query parameters like {@link #parse(Map, int)}, with a default limit of 100. */
    public static Paging parse(Map<String, String> query) {
        return parse(query, DEFAULT_LIMIT);
    }

    /**
     * Parses the query parameters {@code after} and {@code limit}, which may be absent or empty.
     *
     * @throws HttpStatusException 400, naming the invalid parameter
     */
    public static Paging parse(Map<String, String> query, int defaultLimit) {
        String after = query.getOrDefault("after", "");
        String limit = query.getOrDefault("limit", "");
        if (!limit.isEmpty() && (!limit.matches("\\d{1,9}") || Integer.parseInt(limit) > MAX_LIMIT)) {
            throw new HttpStatusException(400, "limit: is '" + limit + "', expected 0 to " + MAX_LIMIT);
        }
        return new Paging(
                after.isEmpty() ? Cursor.START : Cursor.parse(after),
                limit.isEmpty() ? defaultLimit : Integer.parseInt(limit));
    }

    /** Returns whether items with this sort key can be on the requested page or on a later page. */
    public boolean reaches(String key) {
        return key.compareTo(after.key()) >= 0;
    }

    /** Returns the only items of a sorted list that {@link #page} reads, so that a caller can prepare just these. */
    public <T> Stream<T> candidates(Stream<T> sorted, Function<T, String> key) {
        return sorted.filter(item -> reaches(key.apply(item))).limit(1L + after.index() + limit);
    }

    /**
     * Returns the requested page of a list. The page ends early if its items spend an {@link AnswerBudget}.
     *
     * @param sorted the whole list or its {@link #candidates}, in ascending order of {@code key}
     * @param describe converts an item of the page to its form in the answer
     */
    public <S, T> Page<T> page(Stream<S> sorted, Function<S, String> key, Function<S, T> describe, ObjectMapper json) {
        AnswerBudget budget = AnswerBudget.ofPage(json);
        List<T> items = new ArrayList<>();
        Cursor position = null;
        for (Iterator<S> rest = candidates(sorted, key).iterator(); rest.hasNext(); ) {
            S item = rest.next();
            position = new Cursor(key.apply(item), 0).following(position);
            if (position.key().equals(after.key()) && position.index() < after.index()) {
                continue;
            }
            if (items.size() == limit || budget.isSpent()) {
                return new Page<>(items, position.toString());
            }
            items.add(budget.charge(describe.apply(item)));
        }
        return new Page<>(items, null);
    }

    /** Returns the requested page of a ranking. Its items have no stable sort key, so the cursor only counts them. */
    public <T> Page<T> pageOfRanking(List<T> ranking, ObjectMapper json) {
        return page(ranking.stream(), item -> "", item -> item, json);
    }
}
