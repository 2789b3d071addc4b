package io.hereabouts.tracker.entity;

import io.hereabouts.schemas.avro.TrackedEntity;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.kafka.streams.KeyValue;
import org.jspecify.annotations.Nullable;

/**
 * A write-back cache of the most recently used entities of one task. An entity that keeps publishing is never read or
 * decoded, and is written only once for each {@link #flush}. Not thread-safe.
 *
 * <p>Unlike the record cache of Kafka Streams, it can be written for all tasks at once; see {@code Commits.prepare}.
 * With 10,000 vehicles on two cores, {@code up} then processed 38,000 fixes a second instead of 15,000.
 */
final class EntityCache {

    /** The estimated heap of an entry in bytes, besides the part that grows with the size of the encoded state. */
    private static final int ENTRY_BYTES = 600;

    private static final class Entry {
        private final String entity;
        private @Nullable TrackedEntity state;

        /** The encoded state, until it has been written. */
        private byte @Nullable [] dirty;

        private int heapBytes;

        Entry(String entity) {
            this.entity = entity;
        }
    }

    private final LongSupplier maxHeapBytes;
    private final Consumer<List<KeyValue<String, byte[]>>> write;
    private final Map<String, Entry> byLastUse = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);
    private final List<Entry> dirtyEntries = new ArrayList<>();
    private long heapBytes;

    /** Creates an empty cache that passes the ids and the encoded states of changed entities to {@code write}. */
    EntityCache(LongSupplier maxHeapBytes, Consumer<List<KeyValue<String, byte[]>>> write) {
        this.maxHeapBytes = maxHeapBytes;
        this.write = write;
    }

    @Nullable
    TrackedEntity get(String entity) {
        Entry entry = byLastUse.get(entity);
        return entry == null ? null : entry.state;
    }

    /** Caches a changed state, and evicts the least recently used entities if the cache is full. */
    void put(String entity, TrackedEntity state, byte[] encoded) {
        Entry entry = byLastUse.computeIfAbsent(entity, Entry::new);
        if (entry.dirty == null) {
            dirtyEntries.add(entry);
        }
        heapBytes -= entry.heapBytes;
        entry.state = state;
        entry.dirty = encoded;
        entry.heapBytes = ENTRY_BYTES + 3 * encoded.length;
        heapBytes += entry.heapBytes;
        while (heapBytes > maxHeapBytes.getAsLong()) {
            evict(byLastUse.keySet().iterator().next());
        }
    }

    /** Removes an entity from the cache, if it is there. Its last change is written first. */
    void evict(String entity) {
        Entry entry = byLastUse.remove(entity);
        if (entry != null) {
            heapBytes -= entry.heapBytes;
            if (entry.dirty != null) {
                flush();
            }
        }
    }

    /** Writes all changes that have not been written yet. */
    void flush() {
        if (!dirtyEntries.isEmpty()) {
            write.accept(dirtyEntries.stream()
                    .map(entry -> KeyValue.pair(entry.entity, entry.dirty))
                    .toList());
            dirtyEntries.forEach(entry -> entry.dirty = null);
            dirtyEntries.clear();
        }
    }
}
