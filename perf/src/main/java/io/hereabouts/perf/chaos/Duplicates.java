package io.hereabouts.perf.chaos;

import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * Counts the copies that a client receives more than once, by QoS and by cause. Thread-safe.
 *
 * <p>The user property {@code publication-id} shows the cause. A duplicate with the same id as the first copy was
 * redelivered. A duplicate with another id means that the publication was accepted twice, because its publisher resent
 * it after losing the connection.
 */
final class Duplicates {

    private final Map<Long, String> ids = new HashMap<>();
    private final Map<Integer, long[]> sameId = new HashMap<>();
    private final Map<Integer, long[]> otherId = new HashMap<>();

    /**
     * Records that a client has received a copy of a publication.
     *
     * @param qos the QoS with which the copy arrived
     * @return true if this is the client's first copy of the publication, false if it is a duplicate
     */
    synchronized boolean record(int publication, int client, int qos, String publicationId) {
        String before = ids.putIfAbsent((long) publication << Integer.SIZE | client, publicationId);
        if (before == null) {
            return true;
        }
        (before.equals(publicationId) ? sameId : otherId).computeIfAbsent(publication, p -> new long[3])[qos]++;
        return false;
    }

    /** Returns the number of duplicates at this QoS that had the same {@code publication-id} as the first copy. */
    synchronized long sameId(int qos) {
        return sum(sameId, qos, publication -> true);
    }

    /**
     * Returns the number of duplicates at this QoS whose {@code publication-id} differed from that of the first copy.
     *
     * @param publications selects the publications to count, by their number
     */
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
