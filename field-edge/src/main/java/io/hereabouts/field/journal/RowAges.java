package io.hereabouts.field.journal;

import java.time.InstantSource;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Measures how long rows have been in the journal. A device without a battery-backed clock sets its time after it has
 * started, so the rows that were written since the start are measured by the monotonic clock. Thread-safe.
 */
final class RowAges {
    /** A smaller change of the difference between the two clocks can come from reading one after the other. */
    private static final long MIN_STEP_MILLIS = 100;

    private final InstantSource wall;
    private final InstantSource monotonic;

    /** How far the wall clock was ahead of the monotonic one, by the offset of the first row after each step. */
    private final NavigableMap<Long, Long> leads = new ConcurrentSkipListMap<>();

    RowAges(InstantSource wall, InstantSource monotonic) {
        this.wall = wall;
        this.monotonic = monotonic;
    }

    /** Returns the time to store with a new row, in milliseconds since 1970. */
    long stamp(long offset) {
        long now = wall.millis();
        long lead = now - monotonic.millis();
        Map.Entry<Long, Long> last = leads.lastEntry();
        if (last == null || Math.abs(lead - last.getValue()) >= MIN_STEP_MILLIS) {
            leads.put(offset, lead);
        }
        return now;
    }

    /** Returns the age of a row in milliseconds. */
    long of(JournalStore.Row row) {
        Map.Entry<Long, Long> lead = leads.floorEntry(row.offset());
        long now = lead == null ? wall.millis() : monotonic.millis() + lead.getValue();
        return Math.max(0, now - row.receivedAt());
    }
}
