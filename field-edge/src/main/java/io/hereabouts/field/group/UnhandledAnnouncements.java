package io.hereabouts.field.group;

import java.util.HashMap;
import java.util.Map;

/**
 * Counts the announcements that the journal thread has received and that the edge loop has not handled yet.
 *
 * <p>While a client id has such an announcement, this edge must not announce anything about it. The edge loop has made
 * that decision without knowing the newer announcement, and the overlay protocol would still let it win. Two edges
 * would then each give the session up to the other. Confined to the journal thread.
 */
final class UnhandledAnnouncements {
    private final Map<String, Integer> counts = new HashMap<>();

    void received(String client) {
        counts.merge(client, 1, Integer::sum);
    }

    /** Undoes one {@link #received}. The edge loop must queue this call ahead of its reaction to the announcement. */
    void handled(String client) {
        counts.computeIfPresent(client, (same, count) -> count == 1 ? null : count - 1);
    }

    boolean exist(String client) {
        return counts.containsKey(client);
    }
}
