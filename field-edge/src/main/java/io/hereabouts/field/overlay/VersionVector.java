package io.hereabouts.field.overlay;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A map from each run (see {@link Entry}) to a counter, typically the highest counter that a journal has received. An
 * unknown run has the counter 0, and counters never decrease. Not thread-safe.
 */
public final class VersionVector {
    private final NavigableMap<Integer, Long> counters = new TreeMap<>();

    /**
     * Creates a vector from the format of {@link #toArray}.
     *
     * @throws IllegalArgumentException if the numbers are not pairs of a run and a counter
     */
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public static VersionVector of(long... pairs) {
        VersionVector vector = new VersionVector();
        for (int i = 0; i < pairs.length; i += 2) {
            if (i + 1 == pairs.length || pairs[i] < 0 || pairs[i] > Integer.MAX_VALUE) {
                throw new IllegalArgumentException("expected pairs of run and counter");
            }
            vector.advance((int) pairs[i], pairs[i + 1]);
        }
        return vector;
    }

    /** Returns the vector as {@code [run, counter, run, counter, ...]}, ordered by run. */
    @JsonValue
    public long[] toArray() {
        return counters.entrySet().stream()
                .flatMapToLong(each -> LongStream.of(each.getKey(), each.getValue()))
                .toArray();
    }

    public long get(int run) {
        return counters.getOrDefault(run, 0L);
    }

    /**
     * Raises the counter of a run to this value. Returns false, and changes nothing, if it is already at least as high.
     */
    public boolean advance(int run, long counter) {
        boolean isNew = counter > get(run);
        if (isNew) {
            counters.put(run, counter);
        }
        return isNew;
    }

    /** Raises each counter to the other vector's counter of the same run, where that is higher. */
    public void merge(VersionVector other) {
        other.counters.forEach(this::advance);
    }

    /**
     * Returns whether every counter of this vector is at least as high as the other vector's counter of the same run.
     */
    public boolean covers(VersionVector other) {
        return other.runs().stream().allMatch(run -> get(run) >= other.get(run));
    }

    /** Returns an unmodifiable live view of the runs, in ascending order. */
    public NavigableSet<Integer> runs() {
        return Collections.unmodifiableNavigableSet(counters.navigableKeySet());
    }

    /** Returns the sum of the counters of all runs. */
    public long total() {
        return counters.values().stream().mapToLong(Long::longValue).sum();
    }

    public VersionVector copy() {
        return of(toArray());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof VersionVector that && counters.equals(that.counters);
    }

    @Override
    public int hashCode() {
        return counters.hashCode();
    }

    @Override
    public String toString() {
        return counters.toString();
    }
}
