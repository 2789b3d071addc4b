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
 * The last retained publication of each topic name and entity. Last by the order of {@code publications}: when two
 * edges write under one key, {@code retained} may have them the other way round, and what comes late but is older is
 * not taken. Modified and iterated by one thread, which reads the Kafka topic; any thread may ask whether the limit is
 * reached and what a key has.
 */
final class RetainedTable {

    /** What a record meant for the table. */
    public enum Change {
        /** It is what is retained from now on. */
        APPLIED,
        /** It is there already. */
        SAME,
        /** There is a newer one, which should stand in Kafka, too. */
        OLDER
    }

    /**
     * Memory for clears. They are remembered so that an older publication that comes after one is known to be older.
     */
    private static final long MAX_TOMBSTONE_BYTES = 16L << 20;

    private final SharedBudget memory;
    private final Map<RetainedKey, Retained> all = new ConcurrentHashMap<>();
private final RetainedIndex<Retained> byTopic = new RetainedIndex<>();
    private final Map<String, List<RetainedKey>> byEntity = new HashMap<>();
    private final Map<RetainedKey, RetainedVersion> tombstones = new LinkedHashMap<>();
    private long tombstoneBytes;

    /** @param maxBytes of memory for new publications; those that Kafka has are loaded in any case */
    RetainedTable(long maxBytes) {
        this.memory = new SharedBudget(maxBytes);
    }

    /** Takes note of a retained publication. */
    public Change put(Retained next) {
        RetainedKey key = next.key();
        Change change = compare(key, next.version());
        if (change == Change.APPLIED) {
            removeTombstone(key);
            // in one step: a publisher must not take the update of a key for a new key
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

    /** Takes note of a clear. */
    public Change clear(RetainedKey key, RetainedVersion version) {
        Change change = compare(key, version);
        if (change == Change.APPLIED) {
            remove(key);
            addTombstone(key, version);
        }
        return change;
    }

    /**
     * Removes what there is, whatever its position: for a tombstone without a position, which somebody may have written
     * by hand.
     */
    public void forget(RetainedKey key) {
        remove(key);
        removeTombstone(key);
    }

    /** Frees the memory of those that have expired. */
    public void expire(long now) {
        for (Retained each : List.copyOf(all.values())) {
            if (each.expiresAt() <= now) {
                remove(each.key());
                addTombstone(each.key(), each.version());
            }
        }
    }

    /** The position of what stands under a key, be it a publication or a clear; for the changing thread. */
    public @Nullable RetainedVersion version(RetainedKey key) {
        Retained retained = all.get(key);
        return retained == null ? tombstones.get(key) : retained.version();
    }

    /** All about an entity; for the changing thread. */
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
List<Retained> matching(TopicFilter filter, int limit) { return byTopic.matching(filter, limit); }


    /** What is retained; for any thread. */
    public @Nullable Retained get(RetainedKey key) {
        return all.get(key);
    }

    /** For any thread. */
    public boolean isEmpty() {
        return all.isEmpty();
    }

    /** How many there are; for any thread. */
    public int size() {
        return all.size();
    }

    /** The estimated memory of the retained publications, including writes in flight to Kafka. For any thread. */
    public long bytes() {
        return memory.used();
    }

    SharedBudget memory() {
        return memory;
    }

    /**
     * By how many bytes the user's memory would grow with a record of this length under the key. Replacing another
     * user's publication frees nothing for this user. For any thread.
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
