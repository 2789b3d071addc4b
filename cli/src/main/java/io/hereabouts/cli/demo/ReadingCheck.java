package io.hereabouts.cli.demo;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that one subscriber receives only the readings that it expects, each at most once, and in the order of each
 * detector. A reading is forgotten when it has arrived, so the demo can run for any time. Thread-safe.
 */
final class ReadingCheck {

    private final Map<String, Deque<DetectorReading>> pendingByDetector = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private long expected;
    private long delivered;

    /** Expects a reading. Call this method before the reading is published. */
    synchronized void expect(String detector, DetectorReading reading) {
        pending(detector).add(reading);
        expected++;
    }

    synchronized void received(String detector, DetectorReading reading) {
        delivered++;
        Deque<DetectorReading> pending = pending(detector);
        if (!pending.contains(reading)) {
            violations.add("reading " + reading.id() + " of " + detector
                    + " is a duplicate, is out of order, or does not match the subscription");
            return;
        }
        // Earlier readings of this detector are given up, because they could now arrive only out of order.
        while (pending.contains(reading)) {
            pending.remove();
        }
    }

    private Deque<DetectorReading> pending(String detector) {
        return pendingByDetector.computeIfAbsent(detector, none -> new ArrayDeque<>());
    }

    synchronized long expected() {
        return expected;
    }

    synchronized long delivered() {
        return delivered;
    }

    /** Returns a line for each reading that should not have arrived. Missing readings show only in the counts. */
    synchronized List<String> violations() {
        return List.copyOf(violations);
    }
}
