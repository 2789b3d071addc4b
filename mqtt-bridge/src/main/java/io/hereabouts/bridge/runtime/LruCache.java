package io.hereabouts.bridge.runtime;

import io.hereabouts.runtime.ops.CacheBounds;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A map that evicts the least recently used entries when their total weight exceeds a bound. Entries are weighed and
 * not counted, because clients choose the keys and could fill the memory with long names. Not thread-safe.
 *
 * <p>Callers rely on finding the entries that were added last, such as a geofence whose parsing has just been charged
 * to a client. Caffeine does not promise that: when it is full, it rejects a new entry unless that has been used more
 * often than an old entry. Use Caffeine for a cache that may lose any entry.
 */
public final class LruCache<K, V> {

    private final long bound;
    private final ToIntBiFunction<K, V> weight;
    private final Map<K, V> entries = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);
    private long total;

    /**
     * @param bound the maximum total weight. The newest entry is kept even if it alone exceeds the bound.
     * @param weight returns the weight of an entry, at least 1
     */
    public LruCache(long bound, ToIntBiFunction<K, V> weight) {
        this.bound = CacheBounds.effective(bound);
        this.weight = weight;
    }

    public void put(K key, V value) {
        V before = entries.put(key, value);
        total += weight.applyAsInt(key, value) - (before == null ? 0 : weight.applyAsInt(key, before));
        Iterator<Map.Entry<K, V>> eldest = entries.entrySet().iterator();
        while (total > bound && entries.size() > 1) {
            Map.Entry<K, V> entry = eldest.next();
            total -= weight.applyAsInt(entry.getKey(), entry.getValue());
            eldest.remove();
        }
    }

    public void remove(K key) {
        V removed = entries.remove(key);
        if (removed != null) {
            total -= weight.applyAsInt(key, removed);
        }
    }

    public @Nullable V get(K key) {
        return entries.get(key);
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }
}
