package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.runtime.SharedBudget;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The newest retained message of each topic name and entity, as {@link RetainedVersion} defines it. Owned by the
 * reader thread, except for the methods that are marked as thread-safe.
 */
final class RetainedTable {

    /** The effect of a record on the table. */
    public enum Change {
        /** The record is the newest of its key. */
        APPLIED,
        /** The table already has this version. */
        SAME,
        /** The table has a newer version, which must be written again to survive compaction. */
        OLDER
    }

    /** The memory for remembered clears. They keep an older record that arrives late from restoring a value. */
    private static final long MAX_TOMBSTONE_BYTES = 16L << 20;

    private final SharedBudget memory;
    private final Map<RetainedKey, Retained> all = new ConcurrentHashMap<>();
    private final RetainedIndex<Retained> byTopic = new RetainedIndex<>();
    private final Map<String, List<RetainedKey>> byEntity = new HashMap<>();
    private final Map<RetainedKey, RetainedVersion> tombstones = new LinkedHashMap<>();
    private long tombstoneBytes;

    /** @param maxBytes limits new messages only; messages that are already in Kafka are always loaded */
    RetainedTable(long maxBytes) {
        this.memory = new SharedBudget(maxBytes);
    }

    public Change put(Retained next) {
        RetainedKey key = next.key();
        Change change = compare(key, next.version());
        // A record that was written again replaces its original, because compaction removes the earlier offset.
        if (change == Change.APPLIED || (change == Change.SAME && all.containsKey(key))) {
            removeTombstone(key);
            // The value is replaced atomically, so that a concurrent publisher is not charged for a new key.
            Retained before = all.put(key, next);
            byTopic.put(key, next);
            if (before == null && Keys.isEntity(key.entity())) {
                byEntity.computeIfAbsent(key.entity(), e -> new ArrayList<>(1)).add(key);
            } else if (before != null) {
                memory.add(before.user(), -Retained.bytes(key, before.framed().length));
            }
            memory.add(next.user(), Retained.bytes(key, next.framed().length));
        }
        return change;
    }

    public Change clear(RetainedKey key, RetainedVersion version) {
        Change change = compare(key, version);
        if (change == Change.APPLIED) {
            remove(key);
            addTombstone(key, version);
        }
        return change;
    }

    /** Removes a key regardless of its version. An operator can cause this with a tombstone that has no headers. */
    public void forget(RetainedKey key) {
        remove(key);
        removeTombstone(key);
    }

    /** Removes the messages that have expired at this time, in milliseconds since 1970. */
    public void expire(long now) {
        for (Retained each : List.copyOf(all.values())) {
            if (each.expiresAt() <= now) {
                remove(each.key());
                addTombstone(each.key(), each.version());
            }
        }
    }

    /** The version of the key's message or clear; null if neither is known. */
    public @Nullable RetainedVersion version(RetainedKey key) {
        Retained retained = all.get(key);
        return retained == null ? tombstones.get(key) : retained.version();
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

    /** See {@link RetainedIndex#matching}. */
    List<Retained> matching(TopicFilter filter, int limit) {
        return byTopic.matching(filter, limit);
    }

    /** Thread-safe. */
    public @Nullable Retained get(RetainedKey key) {
        return all.get(key);
    }

    /** Thread-safe. */
    public boolean isEmpty() {
        return all.isEmpty();
    }

    /** Thread-safe. */
    public int size() {
        return all.size();
    }

    /** The estimated memory of the retained publications, including writes in flight to Kafka. Thread-safe. */
    public long bytes() {
        return memory.used();
    }

    SharedBudget memory() {
        return memory;
    }

    /**
     * By how many bytes the user's memory would grow with a record of this length under the key. Replacing another
     * user's publication frees nothing for this user. Thread-safe.
     */
    long growth(@Nullable String user, RetainedKey key, int framed) {
        Retained before = all.get(key);
        return before != null && (user == null || before.user() == null || user.equals(before.user()))
                ? (long) framed - before.framed().length
                : Retained.bytes(key, framed);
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
            memory.add(before.user(), -Retained.bytes(key, before.framed().length));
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
