package io.hereabouts.perf.chaos;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The delivery accounting of one QoS, for one fault or summed over several. Every expected copy must have been
 * delivered or counted as dropped. Immutable.
 *
 * @param published the number of publications at this QoS
 * @param expected the number of copies that had to arrive
 * @param delivered the number of expected copies that arrived, without duplicates
 * @param dropped the number of missing copies that were counted as dropped, by reason
 * @param overcounted the number of counted drops for which no copy is missing
 * @param inDoubt the number of copies of publications that were never acknowledged; these copies need not arrive
 * @param duplicates the copies that arrived more than once
 */
record QosTotals(
        int qos,
        long published,
        long expected,
        long delivered,
        SortedMap<String, Long> dropped,
        long overcounted,
        long inDoubt,
        DuplicateCounts duplicates) {

    /**
     * The numbers of duplicates, by cause.
     *
     * @param redelivered duplicates with the same {@code publication-id} as the first copy
     * @param acceptedTwice duplicates with another id, of a publication that was resent after a lost connection
     * @param unexplained duplicates with another id, of a publication that was not resent
     */
    record DuplicateCounts(long redelivered, long acceptedTwice, long unexplained) {
        DuplicateCounts plus(DuplicateCounts other) {
            return new DuplicateCounts(
                    redelivered + other.redelivered,
                    acceptedTwice + other.acceptedTwice,
                    unexplained + other.unexplained);
        }

        long total() {
            return redelivered + acceptedTwice + unexplained;
        }
    }

    QosTotals {
        dropped = Collections.unmodifiableSortedMap(new TreeMap<>(dropped));
    }

    static QosTotals empty(int qos) {
        return new QosTotals(qos, 0, 0, 0, new TreeMap<>(), 0, 0, new DuplicateCounts(0, 0, 0));
    }

    long totalDropped() {
        return dropped.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the number of expected copies that neither arrived nor were counted as dropped. */
    long unexplained() {
        return expected - delivered - totalDropped();
    }

    QosTotals plus(QosTotals other) {
        SortedMap<String, Long> reasons = new TreeMap<>(dropped);
        other.dropped.forEach((reason, count) -> reasons.merge(reason, count, Long::sum));
        return new QosTotals(
                qos,
                published + other.published,
                expected + other.expected,
                delivered + other.delivered,
                reasons,
                overcounted + other.overcounted,
                inDoubt + other.inDoubt,
                duplicates.plus(other.duplicates));
    }

    /**
     * Returns one line of text for each delivery guarantee that these totals violate.
     *
     * @param fault the fault during which the totals were counted; it decides which exceptions are allowed
     * @param bound the most copies that one edge may redeliver after a kill, or wrongly count as dropped when
     *     connections end
     */
    List<String> violations(Fault fault, long bound) {
        List<String> violations = new ArrayList<>();
        if (unexplained() > 0) {
            violations.add(unexplained() + " copies were neither delivered nor counted as dropped");
        }
        // When a connection breaks, the edge counts a copy as dropped unless its write is known to have completed. Such
        // a copy may have arrived nevertheless.
        long uncertain = qos == 0 && (fault == Fault.CUT || fault == Fault.MOVE) ? bound : 0;
        if (overcounted > uncertain && !fault.mayOvercountDrops()) {
            violations.add(
                    overcounted + " drops were counted beyond what is missing, at most " + uncertain + " may be");
        }
        if (duplicates.unexplained() > 0) {
            violations.add(
                    duplicates.unexplained() + " duplicates with another publication-id, although nothing was resent");
        }
        if (qos != 1 && duplicates.redelivered() > 0) {
            violations.add(duplicates.redelivered() + " copies were redelivered");
        }
        if (qos == 2 && duplicates.acceptedTwice() > 0) {
            violations.add(duplicates.acceptedTwice()
                    + " duplicates of publications accepted twice, with another publication-id");
        }
        if (qos == 1 && fault.killsEdge() && duplicates.redelivered() > bound) {
            violations.add(duplicates.redelivered() + " copies were redelivered, at most " + bound + " may be");
        }
        return violations.stream().map(line -> "QoS " + qos + ": " + line).toList();
    }

    /** Returns the totals as an equation that begins like {@code QoS 0: 100 expected = 98 delivered + 2 dropped}. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        text.append(String.format(
                Locale.ROOT,
                "QoS %d: %,d expected = %,d delivered + %,d dropped",
                qos,
                expected,
                delivered,
                totalDropped()));
        if (!dropped.isEmpty()) {
            text.append(' ').append(dropped);
        }
        if (unexplained() != 0) {
            text.append(String.format(Locale.ROOT, " + %,d unexplained", unexplained()));
        }
        text.append(String.format(Locale.ROOT, "; %,d in doubt, %,d duplicates", inDoubt, duplicates.total()));
        if (duplicates.total() > 0) {
            text.append(String.format(
                    Locale.ROOT,
                    " (%,d redelivered, %,d accepted twice, %,d otherwise)",
                    duplicates.redelivered(),
                    duplicates.acceptedTwice(),
                    duplicates.unexplained()));
        }
        return text.toString();
    }
}
