package io.hereabouts.perf.chaos;

import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.guarantee.Delivered;
import io.hereabouts.testkit.guarantee.DeliveryAccounting;
import io.hereabouts.testkit.guarantee.Guarantees;
import io.hereabouts.testkit.guarantee.NoDeliveryOutsideFilter;
import io.hereabouts.testkit.guarantee.NoLostDelivery;
import io.hereabouts.testkit.guarantee.PendingDeliveries;
import io.hereabouts.testkit.guarantee.PerEntityOrder;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.oracle.Published;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;

/**
 * The delivery accounting of one fault. A window covers all publications from before the fault until the stack has
 * recovered, and compares the received copies with those that the oracle expects.
 *
 * <p>A window is closed and discarded when none of its messages is in flight, so memory does not grow with the length
 * of the run. Thread-safe.
 */
final class FaultWindow {

    private final DeliveryAccounting accounting = new DeliveryAccounting();
    private final PendingDeliveries missing = PendingDeliveries.ofQos1();
    private final NoLostDelivery lost = NoLostDelivery.ofQos1();
    private final NoDeliveryOutsideFilter outside = new NoDeliveryOutsideFilter();
    private final PerEntityOrder order = new PerEntityOrder();
    private final MissingQos0 missingQos0 = new MissingQos0();
    private final Duplicates duplicates = new Duplicates();
    private final Guarantees guarantees;
    private final Set<Integer> resent = ConcurrentHashMap.newKeySet();
    private final int first;
    private final long begin = System.nanoTime();
    private final Set<String> toldOfLoss = ConcurrentHashMap.newKeySet();
    private volatile int last = -1;

    /** The number of the last publication that a log truncation may have removed, or -1. */
    private volatile int truncatedUpTo = -1;

    /**
     * Opens a window, which begins now.
     *
     * @param first the number of the window's first publication; publications are numbered throughout the run
     */
    FaultWindow(Oracle oracle, int first) {
        this.first = first;
        this.guarantees = Guarantees.watching(oracle, accounting, missing, lost, outside, order, missingQos0);
    }

    int first() {
        return first;
    }

    void publishing(Published publication) {
        last = Integer.parseInt(publication.id());
        guarantees.publishing(publication);
    }

    /** Records that Kafka may have lost any publication so far. All later publications must still arrive. */
    void truncated() {
        truncatedUpTo = last;
    }

    /** Records that a client has received {@code messages-lost}, which accounts for its truncated copies. */
    void lossReported(String client) {
        toldOfLoss.add(client);
        missing.lostUpTo(truncatedUpTo, client);
    }

    private long reportedAsLost(int qos) {
        return accounting.missing().stream()
                .filter(copy -> copy.qos() == qos && toldOfLoss.contains(copy.client()))
                .filter(copy -> Integer.parseInt(copy.publication()) <= truncatedUpTo)
                .count();
    }

    /**
     * Records that an edge has accepted a publication, so that its copies are expected.
     *
     * @param resentByPublisher true if the publisher lost its connection meanwhile, and may have sent the PUBLISH twice
     */
    void accepted(int publication, boolean resentByPublisher) {
        if (resentByPublisher) {
            resent.add(publication);
        }
        guarantees.acknowledged(String.valueOf(publication));
    }

    /** Records that an edge has refused a publication, so that no copy of it may arrive. */
    void refused(int publication) {
        guarantees.refused(String.valueOf(publication));
    }

    /**
     * Records that the publisher cannot know whether a publication was accepted. Its copies may arrive, but need not.
     */
    void inDoubt(int publication) {
        resent.add(publication);
        missing.inDoubt(String.valueOf(publication));
    }

    /**
     * Records that a client has received a copy of a publication.
     *
     * @return true if this is the client's first copy of the publication, false if it is a duplicate
     */
    boolean delivered(int publication, Delivered delivery, String publicationId) {
        boolean isFirst =
                duplicates.record(publication, CityClients.number(delivery.client()), delivery.qos(), publicationId);
        guarantees.delivered(delivery);
        return isFirst;
    }

    /** Returns a live view of the expected QoS 1 and 2 copies that have not arrived yet. */
    PendingDeliveries pending() {
        return missing;
    }

    /** Returns whether all expected QoS 1 and 2 copies have arrived. */
    boolean isComplete() {
        return missing.violations().isEmpty();
    }

    /**
     * Counts the missing QoS 0 copies of accepted publications that satisfy a condition.
     *
     * @param copies tests the subscriber's client id and the {@link System#nanoTime} of the publication
     */
    long missingQos0(BiPredicate<String, Long> copies) {
        return missingQos0.count(copies);
    }

    /**
     * Returns one line of text for each copy that arrived out of order or should not have been delivered. Missing
     * copies and duplicates are not included; {@link QosTotals#violations} checks those.
     */
    List<String> violations() {
        List<String> lines = new ArrayList<>();
        List.of(outside, order)
                .forEach(guarantee -> guarantee
                        .violations()
                        .forEach(line -> lines.add("VIOLATED: " + guarantee.description() + ": " + line)));
        return lines;
    }

    /** Returns lines of text that describe the missing QoS 1 and 2 copies of acknowledged publications. */
    List<String> missed() {
        return truncatedUpTo >= 0 && isComplete() ? List.of() : lost.violations();
    }

    /**
     * Returns the window's totals for QoS 0, 1 and 2, with the missing copies attributed to drop reasons.
     *
     * @param counted the increase of the edges' drop counters during this window
     * @param cut the number of missing QoS 0 copies that may have been in flight on a connection that ended
     */
    List<QosTotals> close(Map<DropCounters.Drop, Long> counted, long cut) {
        List<QosTotals> perQos = new ArrayList<>();
        for (int qos = 0; qos <= 2; qos++) {
            int of = qos;
            DeliveryAccounting.Totals sums = accounting.totals(qos);
            Map<String, Long> reasons = new HashMap<>();
            counted.forEach((drop, count) -> {
                // At QoS 1 and 2, a publication that did not reach Kafka is refused or in doubt. Its copies are not
                // expected, so its drop explains no missing copy.
                if (drop.qos() == of && (of == 0 || !DropAttribution.countsPublications(drop.reason()))) {
                    reasons.merge(drop.reason(), count, Long::sum);
                }
            });
            long reported = reportedAsLost(qos);
            long absent = sums.expected() - sums.delivered() - reported;
            DropAttribution drops = DropAttribution.explain(
                    absent,
                    qos == 0 ? missingQos0.inDoubt() : sums.inDoubt(),
                    qos == 0 ? missingQos0.undeliveredPublications() : List.of(),
                    reasons);
            SortedMap<String, Long> dropped = new TreeMap<>(drops.dropped());
            long rest = absent
                    - dropped.values().stream().mapToLong(Long::longValue).sum();
            if (qos == 0 && rest > 0 && cut > 0) {
                dropped.put("in_flight", Math.min(cut, rest));
            }
            if (reported > 0) {
                dropped.put("messages-lost", reported);
            }
            perQos.add(new QosTotals(
                    qos,
                    sums.published(),
                    sums.expected(),
                    sums.delivered(),
                    dropped,
                    drops.overcounted(),
                    sums.inDoubt(),
                    new QosTotals.DuplicateCounts(
                            duplicates.sameId(qos),
                            duplicates.otherId(qos, resent::contains),
                            duplicates.otherId(qos, p -> !resent.contains(p)))));
        }
        return perQos;
    }

    /** Returns the {@link System#nanoTime} at which this window was opened. */
    long begin() {
        return begin;
    }

    double seconds() {
        return (System.nanoTime() - begin) / 1e9;
    }
}
