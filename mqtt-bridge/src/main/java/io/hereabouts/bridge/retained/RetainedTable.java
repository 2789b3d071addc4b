package io.hereabouts.bridge.retained;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.ops.CacheBounds;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The newest retained message of each topic name and entity, in memory. {@link RetainedVersion} defines which message
 * is the newest. Confined to the thread of the {@link RetainedReader}, except for the methods that are marked as
 * thread-safe.
 */
final class RetainedTable {

    /** The effect of a record on the table. */
    public enum Change {
        /** The record is the newest of its key. */
        APPLIED,
        /** The table already has this version. */
        SAME,
        /**
         * The record is older than the table's version, and is ignored. The newer version must be written again, or
         * compaction would remove it.
         */
        OLDER
    }

    /**
     * The memory limit for the versions of cleared and expired keys. The table keeps these versions so that an older
     * record that arrives late cannot restore a value.
     */
    private static final long MAX_TOMBSTONE_BYTES = CacheBounds.effective(16L << 20);

    private final SharedBudget memory;
    private final Map<RetainedKey, Retained> all = new ConcurrentHashMap<>();
    private final RetainedIndex<Retained> byTopic = new RetainedIndex<>();
    private final RetainedPlaces byPlace = new RetainedPlaces();
    private final Map<String, List<RetainedKey>> byEntity = new HashMap<>();
    private final Map<RetainedKey, RetainedVersion> tombstones = Collections.synchronizedMap(new LinkedHashMap<>());
    private long tombstoneBytes;

    /**
     * @param maxBytes the memory limit for new messages; messages that an edge has acknowledged are always loaded
     */
    RetainedTable(long maxBytes) {
        this.memory = new SharedBudget(maxBytes);
    }

    public Change put(Retained next) {
        RetainedKey key = next.key();
        Change change = compare(key, next.version());
        if (change == Change.SAME && !all.containsKey(key)) {
            // The message was written again while another edge was deleting it.
            return Change.OLDER;
        }
        // A record that an edge has written to "retained" again replaces the original, although the version is the
        // same. The table must refer to the new offset, because compaction will remove the original.
        if (change != Change.OLDER) {
            removeTombstone(key);
            // The value is replaced in one step. If the key were briefly absent, a concurrent call of growth() would
            // charge a publisher for a new key.
            Retained before = all.put(key, next);
            byTopic.put(key, next);
            byPlace.put(next);
            if (before == null && Keys.isEntity(key.entity())) {
                byEntity.computeIfAbsent(key.entity(), e -> new ArrayList<>(1)).add(key);
            } else if (before != null) {
                memory.add(before.user(), -Retained.bytes(key, before.weight()));
            }
            memory.add(next.user(), Retained.bytes(key, next.weight()));
        }
        return change;
    }

    /** Removes the key's message, unless that message is newer than the given version. */
    public Change clear(RetainedKey key, RetainedVersion version) {
        Change change = compare(key, version);
        if (change != Change.OLDER) {
            remove(key);
            addTombstone(key, version);
        }
        return change;
    }

    /**
     * Removes a key, whatever its version is. This is the effect of a tombstone without headers, which an operator can
     * write to the Kafka topic {@code retained}.
     */
    public void forget(RetainedKey key) {
        remove(key);
        removeTombstone(key);
    }

    /**
     * Returns the version of the key's message, or of the record that cleared the key; null if there is neither.
     * Thread-safe.
     */
    public @Nullable RetainedVersion version(RetainedKey key) {
        Retained retained = all.get(key);
        return retained == null ? tombstones.get(key) : retained.version();
    }

    /** Returns the messages, including those that have expired and are not deleted yet. Thread-safe. */
    Stream<Retained> stream() {
        return all.values().stream();
    }

    public List<Retained> ofEntity(String entity) {
        List<Retained> ofEntity = new ArrayList<>(1);
        for (RetainedKey key : byEntity.getOrDefault(entity, List.of())) {
            Retained retained = all.get(key);
            if (retained != null) {
                ofEntity.add(retained);
            }
        }
        return ofEntity;
    }

    /** Returns a new list of at most {@code limit} messages whose topic names match the filter. */
    List<Retained> matching(TopicFilter filter, int limit) {
        return byTopic.matching(filter, limit);
    }

    /** Returns the spatial index of the messages. Thread-safe. */
    RetainedPlaces places() {
        return byPlace;
    }

    RetainedCatalog catalog() {
        return new RetainedCatalog(byTopic, byPlace);
    }

    /** Returns a sorted view of the keys. Thread-safe. */
    NavigableSet<RetainedKey> keys() {
        return byTopic.keys();
    }

    /** Returns the retained message with this key, or null. Thread-safe. */
    public @Nullable Retained get(RetainedKey key) {
        return all.get(key);
    }

    /** Returns whether no message is retained. Thread-safe. */
    public boolean isEmpty() {
        return all.isEmpty();
    }

    /** Returns the number of retained messages. Thread-safe. */
    public int size() {
        return all.size();
    }

    /** Returns the estimated memory of the retained messages, including writes in flight to Kafka. Thread-safe. */
    public long bytes() {
        return memory.used();
    }

    SharedBudget memory() {
        return memory;
    }

    /**
     * Returns by how many bytes the user's retained memory would grow if a record were retained under the key.
     * Replacing another user's message frees no memory for this user. Thread-safe.
     *
     * @param weight the record's {@link Retained#weight}
     */
    long growth(@Nullable String user, RetainedKey key, int weight) {
        Retained before = all.get(key);
        return before != null && (user == null || before.user() == null || user.equals(before.user()))
                ? (long) weight - before.weight()
                : Retained.bytes(key, weight);
    }

    /** Returns whether a newer message would use the last quarter of the memory, which is reserved for clients. */
    boolean exceedsLimitOfSources(Retained next) {
        long growth = growth(null, next.key(), next.weight());
        return growth > 0
                && memory.used() + growth > memory.limit() / 4 * 3
                && compare(next.key(), next.version()) == Change.APPLIED;
    }

    private void addTombstone(RetainedKey key, RetainedVersion version) {
        if (tombstones.put(key, version) == null) {
            tombstoneBytes += Retained.bytes(key, 0);
        }
        Iterator<RetainedKey> eldest = tombstones.keySet().iterator();
        while (tombstoneBytes > MAX_TOMBSTONE_BYTES && eldest.hasNext()) {
            tombstoneBytes -= Retained.bytes(eldest.next(), 0);
            eldest.remove();
        }
    }

    private void removeTombstone(RetainedKey key) {
        if (tombstones.remove(key) != null) {
            tombstoneBytes -= Retained.bytes(key, 0);
        }
    }

    private Change compare(RetainedKey key, RetainedVersion next) {
        RetainedVersion before = version(key);
        int order = before == null ? -1 : before.compare(next, key);
        return order < 0 ? Change.APPLIED : order == 0 ? Change.SAME : Change.OLDER;
    }

    private void remove(RetainedKey key) {
        Retained before = all.remove(key);
        if (before != null) {
            byTopic.remove(key);
            byPlace.remove(key);
            memory.add(before.user(), -Retained.bytes(key, before.weight()));
            List<RetainedKey> ofEntity = byEntity.get(key.entity());
            if (ofEntity != null) {
                ofEntity.remove(key);
                if (ofEntity.isEmpty()) {
                    byEntity.remove(key.entity());
                }
            }
        }
    }
}
