package io.hereabouts.perf.chaos;

import io.hereabouts.schemas.mqtt.DropReason;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Attributes missing copies to the edges' drop counters. These count either publications ({@link DropReason#KAFKA},
 * {@link DropReason#REFUSED}), none of whose copies arrive, or single copies. A pure rule.
 *
 * @param dropped copies, by reason
 * @param overcounted drops that were counted beyond what is missing and what is in doubt
 */
record DropAttribution(SortedMap<String, Long> dropped, long overcounted) {

    /** Whether this reason is one of publications. */
    static boolean isOfPublications(String reason) {
        return reason.equals(DropReason.KAFKA.tag()) || reason.equals(DropReason.REFUSED.tag());
    }

    /**
     * Explains what is missing.
     *
     * @param missing copies that were owed and did not come
     * @param inDoubt copies that were not owed and did not come, which may have been counted as well
     * @param undeliveredPublications of each publication of which nothing arrived, how many copies of the missing are its
     * @param counted by reason
     */
    static DropAttribution explain(
            long missing, long inDoubt, List<Long> undeliveredPublications, Map<String, Long> counted) {
        long publications = 0;
        long copies = 0;
        SortedMap<String, Long> dropped = new TreeMap<>();
        for (Map.Entry<String, Long> entry : counted.entrySet()) {
            if (isOfPublications(entry.getKey())) {
                publications += entry.getValue();
            } else if (entry.getValue() > 0) {
                copies += entry.getValue();
                dropped.put(entry.getKey(), entry.getValue());
            }
        }
        // which of the publications of which nothing arrived these are, nobody says: any of them, as many as were
        // counted
        List<Long> sizes = undeliveredPublications.stream().sorted().toList();
        int whole = (int) Math.min(publications, sizes.size());
        long least = sizes.subList(0, whole).stream().mapToLong(Long::longValue).sum();
        long most = sizes.subList(sizes.size() - whole, sizes.size()).stream()
                .mapToLong(Long::longValue)
                .sum();
        long byPublication = Math.max(least, Math.min(most, missing - copies));
        if (byPublication > 0) {
            dropped.put("publication", byPublication);
        }
        long over = copies + byPublication - missing;
        if (over > 0) {
            // shown are those that are missing
            for (Map.Entry<String, Long> entry : dropped.entrySet()) {
                long less = Math.min(over, entry.getValue());
                entry.setValue(entry.getValue() - less);
                over -= less;
            }
            dropped.values().removeIf(count -> count == 0);
        }
        return new DropAttribution(dropped, Math.max(0, copies + byPublication - missing - inDoubt));
    }
}
