package io.hereabouts.connectors.replay;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Merges several streams of readings, each sorted by {@link ReplayedReading#BY_TIME}, into one. A reading that is out
 * of order is returned right after its predecessor in its own stream. All streams are open at once, and each reading
 * costs O(log n) for n streams.
 */
final class MergedReadings implements Readings {

    private final List<Readings> open = new ArrayList<>();
    private final PriorityQueue<Head> heads =
            new PriorityQueue<>(Comparator.comparing(Head::reading, ReplayedReading.BY_TIME));

    /** The next reading of a stream, together with the rest of that stream. */
    private record Head(ReplayedReading reading, Readings rest) {}

    interface Opening {
        Readings open() throws IOException;
    }

    private MergedReadings() {}

    /** Opens all streams. If one fails to open, closes those that are already open. */
    static MergedReadings of(List<? extends Opening> openings) throws IOException {
        MergedReadings merged = new MergedReadings();
        try {
            for (Opening opening : openings) {
                Readings readings = opening.open();
                merged.open.add(readings);
                merged.advance(readings);
            }
            return merged;
        } catch (IOException | RuntimeException e) {
            try {
                merged.close();
            } catch (IOException closing) {
                e.addSuppressed(closing);
            }
            throw e;
        }
    }

    private void advance(Readings readings) throws IOException {
        ReplayedReading next = readings.next();
        if (next != null) {
            heads.add(new Head(next, readings));
        }
    }

    @Override
    public @Nullable ReplayedReading next() throws IOException {
        Head head = heads.poll();
        if (head == null) {
            return null;
        }
        advance(head.rest());
        return head.reading();
    }

    @Override
    public void close() throws IOException {
        IOException failed = null;
        for (Readings readings : open) {
            try {
                readings.close();
            } catch (IOException e) {
                failed = e;
            }
        }
        if (failed != null) {
            throw failed;
        }
    }
}
