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
 * The delivery accounting of one fault: all publications from before it until the stack has recovered. Closed when
 * nothing of it is in flight any more, so that memory does not grow with the run. Thread-safe.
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
    private final Set<Integer> unansweredAtKill = ConcurrentHashMap.newKeySet();
    private final int first;
    private final long begin = System.nanoTime();

    /** @param first number of its first publication */
    FaultWindow(Oracle oracle, int first) {
        this.first = first;
        this.guarantees = Guarantees.watching(oracle, accounting, missing, lost, outside, order, missingQos0);
    }

    int first() {
        return first;
    }

    void publishing(Published publication) {
        guarantees.publishing(publication);
    }

    /** The publisher knows that it was accepted, perhaps only after it was sent again. */
    void accepted(int publication, boolean resentByPublisher) {
        if (resentByPublisher) {
            resent.add(publication);
        }
        guarantees.acknowledged(String.valueOf(publication));
    }

    /** The publisher knows that it was refused. */
    void refused(int publication) {
        guarantees.refused(String.valueOf(publication));
    }

    /** The publisher will never know. */
    void inDoubt(int publication) {
        resent.add(publication);
        missing.inDoubt(String.valueOf(publication));
    }

    /** An edge was killed that had not answered these publications. */
    void unansweredAtKill(Set<Integer> publications) {
        unansweredAtKill.addAll(publications);
    }

    /**
     * A copy arrived.
     *
     * @return whether it is the first of its kind
     */
    boolean delivered(int publication, Delivered delivery, String publicationId) {
        boolean isFirst =
                duplicates.record(publication, CityClients.number(delivery.client()), delivery.qos(), publicationId);
        guarantees.delivered(delivery);
        return isFirst;
    }

    /** The copies of QoS 1 and 2 that have not arrived yet. */
    PendingDeliveries pending() {
        return missing;
    }

    /** Whether no copy of QoS 1 or 2 is missing. */
    boolean isComplete() {
        return missing.violations().isEmpty();
    }

    /** Missing copies of QoS 0 that match, by client and time of publishing as {@link System#nanoTime}. */
    long missingQos0(BiPredicate<String, Long> copies) {
        return missingQos0.count(copies);
    }

    /**
     * A line for each guarantee that was violated, and what was; the totals themselves are not among them.
     */
    List<String> violations() {
        List<String> lines = new ArrayList<>();
        List.of(outside, order).forEach(guarantee -> guarantee
                .violations()
                .forEach(line -> lines.add("VIOLATED: " + guarantee.description() + ": " + line)));
        return lines;
    }

    /** Which acknowledged copies of QoS 1 and 2 did not come. */
    List<String> missed() {
        return lost.violations();
    }

    /**
     * The totals of each QoS.
     *
     * @param counted what edges counted as dropped meanwhile
     * @param cut copies that may be gone with connections
     */
    List<QosTotals> close(Map<DropCounters.Drop, Long> counted, long cut) {
        List<QosTotals> perQos = new ArrayList<>();
        for (int qos = 0; qos <= 2; qos++) {
            int of = qos;
            DeliveryAccounting.Totals sums = accounting.totals(qos);
            Map<String, Long> reasons = new HashMap<>();
            counted.forEach((drop, count) -> {
                // at QoS 1 and 2, a publication that Kafka did not take is refused or in doubt
                if (drop.qos() == of && (of == 0 || !DropAttribution.isOfPublications(drop.reason()))) {
                    reasons.merge(drop.reason(), count, Long::sum);
                }
            });
            long absent = sums.expected() - sums.delivered();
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
            perQos.add(new QosTotals(
                    qos,
                    sums.published(),
                    sums.expected(),
                    sums.delivered(),
                    dropped,
                    drops.overcounted(),
                    sums.inDoubt(),
                    new QosTotals.DuplicateCounts(
                            duplicates.sameId(qos, p -> !unansweredAtKill.contains(p)),
                            duplicates.sameId(qos, unansweredAtKill::contains),
                            duplicates.otherId(qos, resent::contains),
                            duplicates.otherId(qos, p -> !resent.contains(p)))));
        }
        return perQos;
    }

    /** When it began, as {@link System#nanoTime}. */
    long begin() {
        return begin;
    }

    /** Seconds since it began. */
    double seconds() {
        return (System.nanoTime() - begin) / 1e9;
    }
}
