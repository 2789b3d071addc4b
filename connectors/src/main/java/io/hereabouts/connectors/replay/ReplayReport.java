package io.hereabouts.connectors.replay;

import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The result of a replay. Immutable.
 *
 * @param id the id by which the replay is listed and undone; null if nothing was sent
 * @param lines the number of lines read, including headers and empty lines
 * @param badLines the number of lines that could not be converted into publications, by reason
 * @param outside the number of rows that were skipped because they are outside the {@link EventWindow}
 * @param sent the number of publications passed to the sink
 * @param acknowledged the number of publications that were acknowledged before the replay ended
 * @param refused the number of publications that the destination rejected, by its reason
 * @param warnings the number of warnings about valid rows, by {@link RowWarning#tag()}
 * @param pausesCut the number of pauses in event time that were shortened to the maximum gap
 * @param firstEvent the earliest event time sent; null if nothing was sent
 * @param lastEvent the latest event time sent; null if nothing was sent
 * @param firstOutside the earliest event time of the rows outside the window; null if there is no such row
 * @param lastOutside the latest event time of the rows outside the window; null if there is no such row
 * @param took the duration of the whole replay
 */
public record ReplayReport(
        @Nullable String id,
        long lines,
        Map<String, Long> badLines,
        long outside,
        long sent,
        long acknowledged,
        Map<String, Long> refused,
        Map<String, Long> warnings,
        long pausesCut,
        @Nullable Instant firstEvent,
        @Nullable Instant lastEvent,
        @Nullable Instant firstOutside,
        @Nullable Instant lastOutside,
        Duration took) {

    /** The reason under which the unreadable rest of a file counts as one invalid line. */
    static final String DAMAGED_FILE = "file";

    public ReplayReport {
        badLines = Map.copyOf(badLines);
        refused = Map.copyOf(refused);
        warnings = Map.copyOf(warnings);
    }

    /** Returns the total number of invalid lines. */
    public long bad() {
        return sum(badLines);
    }

    /** Returns whether a file could not be read to its end. */
    public boolean skippedDamagedFiles() {
        return badLines.containsKey(DAMAGED_FILE);
    }

    public long refusedInAll() {
        return sum(refused);
    }

    /**
     * Returns the acknowledged publications per second, averaged over the whole replay including reading and sorting.
     */
    public double perSecond() {
        return took.isZero() ? 0 : acknowledged * 1e9 / took.toNanos();
    }

    private static long sum(Map<String, Long> counts) {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    @Override
    public String toString() {
        return "lines " + lines + ", bad " + bad() + (badLines.isEmpty() ? "" : " " + new TreeMap<>(badLines))
                + (outside == 0 ? "" : ", outside " + outside) + ", sent " + sent + ", acknowledged " + acknowledged
                + (refused.isEmpty() ? "" : ", refused " + refusedInAll() + " " + new TreeMap<>(refused))
                + (warnings.isEmpty() ? "" : ", warnings " + new TreeMap<>(warnings))
                + (pausesCut == 0 ? "" : ", pauses cut " + pausesCut)
                + (firstEvent == null ? "" : ", " + firstEvent + " to " + lastEvent) + ", "
                + String.format(Locale.ROOT, "%.1f s, %.0f/s", took.toNanos() / 1e9, perSecond());
    }
}
