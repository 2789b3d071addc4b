package io.hereabouts.model.index;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Keeps a tombstone with the version of each of the latest removals, so that an older write that arrives after its
 * removal has no effect. Bounded in number and in {@linkplain #age age}: the removal that was remembered first is
 * forgotten first, which is safe as far as the log itself is in order. Not thread-safe.
 */
final class Tombstones {

    private final int limit;
    private final Map<Object, Version> latest = new LinkedHashMap<>();
    private int ticks;

    /** @param limit how many removals are remembered, at least 1 */
    Tombstones(int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("removals to remember: " + limit + ", expected at least 1");
        }
        this.limit = limit;
    }

    /** Whether a write of this version was removed already; a removal wins over a write of the same version. */
    boolean outdates(Object key, long epoch, long version) {
        // a router that starts asks millions of times, mostly before anything was removed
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

    /** Makes each removal one tick older, and forgets those that are then older than so many ticks. */
    void age(int maxTicks) {
        ticks++;
        Iterator<Version> oldest = latest.values().iterator();
        while (oldest.hasNext() && ticks - oldest.next().tick > maxTicks) {
            oldest.remove();
        }
    }

    private record Version(long epoch, long version, int tick) {}
}
