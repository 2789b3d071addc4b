package io.hereabouts.console.history;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.hereabouts.console.http.Request;
import io.hereabouts.history.HistoryException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.Sha256;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Remembers for the later pages of a list whether its entities have fixes. Such a search can read all rows of an
 * entity, so repeating it for each page would take quadratic time: an export of 50,000 visits of 100 vans in an area
 * takes twice the CPU time or more. A first page always searches anew. Thread-safe.
 */
final class FixSearches {

    enum Place {
        ANYWHERE,
        IN_AREA
    }

    interface Search {
        boolean findsFix() throws HistoryException;
    }

    /** The results for one list. */
    interface Results {
        /** Returns whether an entity has a fix, and runs the search unless an earlier page has done so. */
        boolean hasFix(EntityId entity, Place place, Search search) throws HistoryException;
    }

    /** Remembers nothing. */
    static final Results NONE = (_, _, search) -> search.findsFix();

    private static final Duration MAX_AGE = Duration.ofMinutes(10);

    /** @param reading identifies one reading of a list, from its first page on */
    private record Key(Object reading, EntityId entity, Place place) {}

    /** The latest reading of each list, by a hash of everything that the requests for its pages have in common. */
    private final Cache<String, Object> readings =
            Caffeine.newBuilder().expireAfterAccess(MAX_AGE).maximumSize(10_000).build();

    private final Cache<Key, Boolean> results =
            Caffeine.newBuilder().expireAfterWrite(MAX_AGE).maximumSize(100_000).build();

    /** @param body the body of the request if it selects entities, or else an empty string */
    Results of(Request request, String body) {
        Map<String, String> parameters = new TreeMap<>(request.parameters());
        String after = parameters.remove("after");
        String list = Sha256.hex(Request.JSON
                .valueToTree(List.of(request.caller().owner(), request.http().path(), parameters, body))
                .toString());
        boolean isFirstPage = after == null || after.isEmpty();
        Object reading =
                readings.asMap().compute(list, (_, latest) -> isFirstPage || latest == null ? new Object() : latest);
        return (entity, place, search) -> {
            Key key = new Key(reading, entity, place);
            Boolean found = results.getIfPresent(key);
            if (found == null) {
                found = search.findsFix();
                results.put(key, found);
            }
            return found;
        };
    }
}
