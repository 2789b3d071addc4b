package io.hereabouts.edgeapi;

import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.settings.DurationConverter;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An operator's request to delete the offline sessions that meet all the given conditions.
 *
 * @param user the user name; empty for anonymous clients, and null for any user
 * @param prefix the beginning of the client id
 * @param offlineFor the least time since the client's last connection ended
 * @param isDryRun whether the sessions are only counted
 */
public record Pruning(@Nullable String user, String prefix, Duration offlineFor, boolean isDryRun) {

    /**
     * The answer of an edge, which examines a limited number of sessions for each request.
     *
     * @param sessions the number of sessions that met the conditions
     * @param next the parameter {@code after} for the next request; null if all sessions have been examined
     */
    public record Batch(int sessions, @Nullable String next) {}

    /**
     * The result of all edges.
     *
     * @param unreachable the edges that may have further such sessions, each with the reason
     */
    public record Result(long sessions, Map<String, String> unreachable) {}

    /**
     * Validates a request. A null condition is met by every session.
     *
     * @param offlineFor a duration such as {@code 7d}
     * @throws HttpStatusException 400 if the duration is invalid, or if there is no condition
     */
    public static Pruning of(@Nullable String user, String prefix, @Nullable String offlineFor, boolean isDryRun) {
        if (user == null && prefix.isEmpty() && offlineFor == null) {
            throw new HttpStatusException(400, "select the sessions by a user, a prefix or a time offline");
        }
        try {
            return new Pruning(
                    user, prefix, offlineFor == null ? Duration.ZERO : DurationConverter.parse(offlineFor), isDryRun);
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, "offline-for: " + e.getMessage());
        }
    }

    /** Reads the query parameters of a request, and validates them like {@link #of}. */
    public static Pruning parse(Map<String, String> query) {
        boolean isDryRun = !query.getOrDefault("dry-run", "false").equals("false");
        return of(query.get("user"), query.getOrDefault("prefix", ""), query.get("offline-for"), isDryRun);
    }

    Map<String, String> query(String after) {
        Map<String, String> query = new HashMap<>(Map.of("prefix", prefix, "after", after));
        query.put("offline-for", offlineFor.toSeconds() + "s");
        query.put("dry-run", String.valueOf(isDryRun));
        if (user != null) {
            query.put("user", user);
        }
        return query;
    }
}
