package io.hereabouts.perf.chaos;

import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * Counts duplicates by QoS and by their {@code publication-id}. Thread-safe.
 *
 * <p>A copy that duplicates an earlier one with the same {@code publication-id} is a redelivery, or of a QoS 2 PUBLISH
 * that a killed edge had not answered. One with another id is of a publication that was accepted twice: its publisher
 * sent it again because its connection was lost before it had an answer.
 */
final class Duplicates {

    private final Map<Long, String> ids = new HashMap<>();
    private final Map<Integer, long[]> sameId = new HashMap<>();
    private final Map<Integer, long[]> otherId = new HashMap<>();

    /**
     * A copy arrived.
     *
     * @param qos that it arrived with
     * @return whether it is the first
     */
    synchronized boolean record(int publication, int client, int qos, String publicationId) {
        String before = ids.putIfAbsent((long) publication << Integer.SIZE | client, publicationId);
        if (before == null) {
            return true;
        }
        (before.equals(publicationId) ? sameId : otherId).computeIfAbsent(publication, p -> new long[3])[qos]++;
        return false;
    }

    /** With the publication-id of the first, of those publications. */
    synchronized long sameId(int qos, IntPredicate publications) {
        return sum(sameId, qos, publications);
    }

    /** With another publication-id, of those publications. */
    synchronized long otherId(int qos, IntPredicate publications) {
        return sum(otherId, qos, publications);
    }

    private static long sum(Map<Integer, long[]> duplicates, int qos, IntPredicate publications) {
        return duplicates.entrySet().stream()
                .filter(e -> publications.test(e.getKey()))
                .mapToLong(e -> e.getValue()[qos])
                .sum();
    }
}
