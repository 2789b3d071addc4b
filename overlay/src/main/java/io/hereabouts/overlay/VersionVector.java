package io.hereabouts.overlay;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The highest counter of each run; 0 for a run that it does not have. Counters only grow. Not thread-safe. */
public final class VersionVector {
    private final NavigableMap<Integer, Long> counters = new TreeMap<>();

    /**
     * Reads what {@link #toArray} wrote.
     *
     * @throws IllegalArgumentException if these are not pairs of a run and a counter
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

    /** Run and counter, for each run. */
    @JsonValue
    public long[] toArray() {
        return counters.entrySet().stream()
                .flatMapToLong(each -> LongStream.of(each.getKey(), each.getValue()))
                .toArray();
    }

    public long get(int run) {
        return counters.getOrDefault(run, 0L);
    }

    /** Raises the counter of a run; false if it is as high already. */
    public boolean advance(int run, long counter) {
        boolean isNew = counter > get(run);
        if (isNew) {
            counters.put(run, counter);
        }
        return isNew;
    }

    /** Raises each counter to that of the other. */
    public void merge(VersionVector other) {
        other.counters.forEach(this::advance);
    }

    /** Whether no counter of the other is higher. */
    public boolean covers(VersionVector other) {
        return other.runs().stream().allMatch(run -> get(run) >= other.get(run));
    }

    /** Ascending; a view. */
    public NavigableSet<Integer> runs() {
        return Collections.unmodifiableNavigableSet(counters.navigableKeySet());
    }

    /** The sum of the counters. */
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
