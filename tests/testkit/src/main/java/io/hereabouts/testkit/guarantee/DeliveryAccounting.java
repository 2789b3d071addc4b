package io.hereabouts.testkit.guarantee;

import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Published;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The guarantee that every expected copy is either delivered or reported as dropped with a reason, but not both, and
 * that no unexpected copy is delivered.
 *
 * <p>Drops can be reported for individual copies, or as totals for each QoS with {@link #droppedByCount}. The totals
 * must equal the number of missing copies. A copy of a publication that was neither acknowledged nor refused is "in
 * doubt" and need not arrive. Duplicates count once. Thread-safe.
 */
public final class DeliveryAccounting implements Guarantee {

    private final Map<DeliveryKey, Expected> expected = new LinkedHashMap<>();
    private final Map<String, Integer> published = new HashMap<>();
    private final Set<String> acknowledged = new HashSet<>();
    private final Set<String> refused = new HashSet<>();
    private final Set<DeliveryKey> delivered = new HashSet<>();
    private final Map<DeliveryKey, String> dropped = new HashMap<>();
    private final Map<String, long[]> countedDrops = new TreeMap<>();

    @Override
    public String description() {
        return "each expected copy is delivered or dropped with a reason, exactly one of them";
    }

    @Override
    public synchronized void publishing(Published publication, List<Expected> copies) {
        published.put(publication.id(), publication.qos());
        copies.forEach(e -> expected.put(new DeliveryKey(e.publication(), e.client()), e));
    }

    @Override
    public synchronized void acknowledged(String publication) {
        acknowledged.add(publication);
    }

    @Override
    public synchronized void refused(String publication) {
        refused.add(publication);
    }

    @Override
    public synchronized void delivered(Delivered delivery) {
        delivered.add(new DeliveryKey(delivery.publication(), delivery.client()));
    }

    @Override
    public synchronized void dropped(String publication, String client, String reason) {
        dropped.put(new DeliveryKey(publication, client), reason);
    }

    /** Records drops that the system has only counted, for example in a metric, without identifying the copies. */
    public synchronized void droppedByCount(String reason, int qos, long count) {
        countedDrops.computeIfAbsent(reason, r -> new long[3])[qos] += count;
    }

    /** Returns the copies of acknowledged publications that have not arrived. */
    public synchronized List<Expected> missing() {
        return expected.entrySet().stream()
                .filter(each ->
                        acknowledged.contains(each.getKey().publication()) && !delivered.contains(each.getKey()))
                .map(Map.Entry::getValue)
                .toList();
    }

    public synchronized Totals totals(int qos) {
        Map<String, Long> drops = new TreeMap<>();
        countedDrops.forEach((reason, counts) -> {
            if (counts[qos] > 0) {
                drops.merge(reason, counts[qos], Long::sum);
            }
        });
        long required = 0;
        long arrived = 0;
        long inDoubt = 0;
        for (Map.Entry<DeliveryKey, Expected> entry : expected.entrySet()) {
            DeliveryKey key = entry.getKey();
            if (entry.getValue().qos() != qos || refused.contains(key.publication())) {
                continue;
            }
            if (!acknowledged.contains(key.publication())) {
                inDoubt++;
                continue;
            }
            required++;
            if (delivered.contains(key)) {
                arrived++;
            }
            String reason = dropped.get(key);
            if (reason != null) {
                drops.merge(reason, 1L, Long::sum);
            }
        }
        long sent = published.values().stream().filter(q -> q == qos).count();
        return new Totals(qos, sent, required, arrived, Map.copyOf(drops), inDoubt);
    }

    @Override
    public synchronized List<String> violations() {
        List<String> violations = new ArrayList<>();
        long[] missing = new long[3];
        List<String> missingLines = new ArrayList<>();
        expected.forEach((key, e) -> {
            boolean arrived = delivered.contains(key);
            String reason = dropped.get(key);
            if (arrived && reason != null) {
                violations.add(key + " was delivered and reported as dropped: " + reason);
            } else if (!arrived && reason == null && acknowledged.contains(key.publication())) {
                missing[e.qos()]++;
                missingLines.add(key + ", QoS " + e.qos() + ", is missing: not delivered, not reported as dropped");
            }
        });
        boolean mismatch = false;
        for (int qos = 0; qos < missing.length; qos++) {
            int of = qos;
            long counted = countedDrops.values().stream().mapToLong(c -> c[of]).sum();
            if (counted != missing[qos]) {
                mismatch = true;
                violations.add("QoS " + qos + ": " + missing[qos] + " copies are missing, " + counted
                        + " drops were counted: " + totals(qos));
            }
        }
        if (mismatch) {
            violations.addAll(missingLines);
        }
        delivered.stream()
                .filter(key -> !expected.containsKey(key) || refused.contains(key.publication()))
                .map(key -> key + " was delivered and not expected")
                .sorted()
                .forEach(violations::add);
        dropped.keySet().stream()
                .filter(key -> !expected.containsKey(key))
                .map(key -> key + " was reported as dropped and not expected")
                .sorted()
                .forEach(violations::add);
        return violations;
    }

    /**
     * The totals of the delivery accounting for one QoS.
     *
     * @param qos 0, 1 or 2
     * @param published the number of publications with this QoS
     * @param expected the number of copies with this QoS that acknowledged publications should produce
     * @param delivered the number of those copies that arrived, with duplicates counted once
     * @param dropped the number of dropped copies for each reason
     * @param inDoubt the number of expected copies of publications that were neither acknowledged nor refused
     */
    public record Totals(
            int qos, long published, long expected, long delivered, Map<String, Long> dropped, long inDoubt) {

        /** Returns the number of dropped copies, summed over all reasons. */
        public long droppedTotal() {
            return dropped.values().stream().mapToLong(Long::longValue).sum();
        }

        @Override
        public String toString() {
            return "published " + published + ", expected " + expected + ", delivered " + delivered + ", dropped "
                    + new TreeMap<>(dropped) + ", in doubt " + inDoubt;
        }
    }
}
