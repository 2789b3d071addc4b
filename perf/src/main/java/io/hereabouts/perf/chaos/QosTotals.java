package io.hereabouts.perf.chaos;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The delivery accounting of one QoS. Immutable.
 *
 * @param published publications of this QoS
 * @param expected copies that are owed
 * @param delivered those that arrived, duplicates once
 * @param dropped those that were counted as dropped, by reason
 * @param overcounted drops that were counted beyond what is missing
 * @param inDoubt copies of publications that were never acknowledged; they need not arrive
 * @param duplicates copies that arrived more than once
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
     * Duplicates, by cause.
     *
     * @param redelivered with the publication-id of the first
     * @param unanswered the same, of a PUBLISH that a killed edge had not answered
     * @param acceptedTwice with another one, of a publication that was sent again after the connection was lost
     * @param unexplained with another one, of any other publication
     */
    record DuplicateCounts(long redelivered, long unanswered, long acceptedTwice, long unexplained) {
        DuplicateCounts plus(DuplicateCounts other) {
            return new DuplicateCounts(
                    redelivered + other.redelivered,
                    unanswered + other.unanswered,
                    acceptedTwice + other.acceptedTwice,
                    unexplained + other.unexplained);
        }

        long total() {
            return redelivered + unanswered + acceptedTwice + unexplained;
        }
    }

    QosTotals {
        dropped = Collections.unmodifiableSortedMap(new TreeMap<>(dropped));
    }

    static QosTotals empty(int qos) {
        return new QosTotals(qos, 0, 0, 0, new TreeMap<>(), 0, 0, new DuplicateCounts(0, 0, 0, 0));
    }

    long totalDropped() {
        return dropped.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Copies that neither arrived nor were counted as dropped. */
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
     * What is wrong with it.
     *
     * @param fault during which it was kept
     * @param bound copies that can have been in flight through one edge, or noted by it too late, when it was killed or cut off
     */
    List<String> violations(Fault fault, long bound) {
        List<String> violations = new ArrayList<>();
        if (unexplained() > 0) {
            violations.add(unexplained() + " copies were neither delivered nor counted as dropped");
        }
        // what the edge did not know to be written when a connection broke counts as dropped, and may have come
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

    /** The equation. */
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
                    " (%,d redelivered, %,d unanswered at a kill, %,d accepted twice, %,d otherwise)",
                    duplicates.redelivered(),
                    duplicates.unanswered(),
                    duplicates.acceptedTwice(),
                    duplicates.unexplained()));
        }
        return text.toString();
    }
}
