package io.hereabouts.model.index;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Remembers the epoch and version of recent removals, so that an older write that arrives after its removal has no
 * effect. Not thread-safe.
 *
 * <p>Tombstones are limited in number and in {@linkplain #age age}, and the oldest is deleted first. That is safe as
 * long as the records in the Kafka topic are not out of order by more than these limits.
 */
final class Tombstones {

    private final int limit;
    private final Map<Object, Version> latest = new LinkedHashMap<>();
    private int ticks;

    /** Creates an empty set that keeps at most {@code limit} tombstones. The limit must be at least 1. */
    Tombstones(int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("removals to remember: " + limit + ", expected at least 1");
        }
        this.limit = limit;
    }

    /** Returns whether the key has a removal that is at least as new as a write with this epoch and version. */
    boolean outdates(Object key, long epoch, long version) {
        // The emptiness check avoids hashing the key. A starting router calls this method millions of times, mostly
        // before anything has been removed.
        Version removed = latest.isEmpty() ? null : latest.get(key);
        return removed != null && !EpochVersions.isAfter(epoch, version, removed.epoch, removed.version);
    }

    void remember(Object key, long epoch, long version) {
        latest.remove(key);
        latest.put(key, new Version(epoch, version, ticks));
        if (latest.size() > limit) {
            Iterator<Object> oldest = latest.keySet().iterator();
            oldest.next();
            oldest.remove();
        }
    }

    void forget(Object key) {
        if (!latest.isEmpty()) {
            latest.remove(key);
        }
    }

    /** Ages all tombstones by one tick, and deletes the tombstones that are then older than {@code maxTicks}. */
    void age(int maxTicks) {
        ticks++;
        Iterator<Version> oldest = latest.values().iterator();
        while (oldest.hasNext() && ticks - oldest.next().tick > maxTicks) {
            oldest.remove();
        }
    }

    private record Version(long epoch, long version, int tick) {}
}
