package io.hereabouts.model.index;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A set of keys, each with a deadline, which is a time or an offset. {@link #takeDue} visits only the keys whose
 * deadline has been reached, so a timer stays cheap while many keys wait. Adding and removing a key take logarithmic
 * time. Not thread-safe.
 */
public final class Deadlines<K> {

    private record Deadline(long at, long sequence) implements Comparable<Deadline> {
        @Override
        public int compareTo(Deadline other) {
            return at != other.at ? Long.compare(at, other.at) : Long.compare(sequence, other.sequence);
        }
    }

    private final NavigableMap<Deadline, K> sorted = new TreeMap<>();
    private final Map<K, Deadline> byKey = new HashMap<>();
    private long sequence;

    /** Adds a key, or replaces its deadline. */
    public void put(K key, long at) {
        remove(key);
        var deadline = new Deadline(at, sequence++);
        byKey.put(key, deadline);
        sorted.put(deadline, key);
    }

    public void remove(K key) {
        Deadline deadline = byKey.remove(key);
        if (deadline != null) {
            sorted.remove(deadline);
        }
    }

    public boolean contains(K key) {
        return byKey.containsKey(key);
    }

    /**
     * Removes each key whose deadline is at most {@code now}, and passes it to the action. Keys with equal deadlines
     * keep their order. The action may add and remove keys.
     */
    public void takeDue(long now, Consumer<K> action) {
        while (!sorted.isEmpty() && sorted.firstKey().at() <= now) {
            K key = sorted.pollFirstEntry().getValue();
            byKey.remove(key);
            action.accept(key);
        }
    }
}
