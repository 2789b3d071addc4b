package io.hereabouts.model.layered;

import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A hash map of values that contain their keys. A change creates a new map at the cost of a {@link LayeredIndex}.
 * Immutable and thread-safe; a lookup never waits.
 */
public final class LayeredMap<K, V> {

    private final Function<V, K> key;
    private final LayeredIndex<V, Map<K, V>> values;
    private final List<Map<K, V>> layers;
    private final Set<K> keys = new Keys();

    private LayeredMap(Function<V, K> key, LayeredIndex<V, Map<K, V>> values) {
        this.key = key;
        this.values = values;
        this.layers = values.indexes();
    }

    /** Returns a map of values with distinct keys. */
    public static <K, V> LayeredMap<K, V> of(Collection<V> values, Function<V, K> key) {
        return new LayeredMap<>(key, LayeredIndex.of(values, layer -> {
            Map<K, V> byKey = HashMap.newHashMap(layer.size());
            layer.forEach(value -> byKey.put(key.apply(value), value));
            return byKey;
        }));
    }

    /**
     * Returns a new map with the given values removed, and then added.
     *
     * @param added values with distinct keys, which this map lacks once the other values are removed
     * @param removed values that {@link #get} or {@link #getAll} has returned
     */
    public LayeredMap<K, V> with(Collection<V> added, Collection<V> removed) {
        return new LayeredMap<>(key, values.with(added, removed));
    }

    public @Nullable V get(K wanted) {
        return find(wanted);
    }

    /** Returns the values of those keys that this map has, in a new list. */
    public List<V> getAll(Collection<K> wanted) {
        List<V> found = new ArrayList<>();
        for (K each : wanted) {
            V value = get(each);
            if (value != null) {
                found.add(value);
            }
        }
        return found;
    }

    private @Nullable V find(@Nullable Object wanted) {
        for (int i = 0; i < layers.size(); i++) {
            V value = layers.get(i).get(wanted);
            if (value != null && !values.isDeleted(value)) {
                return value;
            }
        }
        return null;
    }

    public int size() {
        return values.size();
    }

    /** Returns all values, in no particular order. */
    public Stream<V> values() {
        return values.stream();
    }

    /** Returns an unmodifiable view of the keys. */
    public Set<K> keys() {
        return keys;
    }

    private final class Keys extends AbstractSet<K> {
        @Override
        public Iterator<K> iterator() {
            return values().map(key).iterator();
        }

        @Override
        public boolean contains(@Nullable Object wanted) {
            return find(wanted) != null;
        }

        @Override
        public int size() {
            return values.size();
        }
    }
}
