package io.hereabouts.bridge.location;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A set of the entity ids that were added most recently, in a fixed memory of 512 KiB. It holds up to 65,536 ids, and
 * begins to replace the oldest at about a quarter of that. Ids are compared by 45 bits of a hash. Times are
 * milliseconds since 1970. Thread-safe without a lock, at the price that an id can be lost if another id is added to
 * its bucket at the same moment.
 */
final class RecentEntities {

    private static final int SLOTS = 1 << 16;
    private static final int SLOTS_PER_BUCKET = 8;
    private static final long EMPTY = 0;

    /** The upper half of a slot is the upper half of an id's hash, and the lower half is a time in seconds. */
    private final AtomicLongArray slots = new AtomicLongArray(SLOTS);

    private final long lifetimeSeconds;

    /** @param lifetime how long an id stays in the set after it was last added */
    RecentEntities(Duration lifetime) {
        this.lifetimeSeconds = lifetime.toSeconds();
    }

    void add(String entity, long now) {
        long hash = hashOf(entity);
        int found = indexOf(hash);
        long slot = (hash >>> 32 << 32) | Integer.toUnsignedLong(secondsOf(now));
        slots.setRelease(found < 0 ? oldestIndex(hash, now) : found, slot);
    }

    boolean contains(String entity, long now) {
        int index = indexOf(hashOf(entity));
        return index >= 0 && ageOf(slots.get(index), now) <= lifetimeSeconds;
    }

    void remove(String entity) {
        int index = indexOf(hashOf(entity));
        if (index >= 0) {
            slots.set(index, EMPTY);
        }
    }

    /** Returns the index of the slot with this hash, or -1. */
    private int indexOf(long hash) {
        int first = firstIndex(hash);
        for (int index = first; index < first + SLOTS_PER_BUCKET; index++) {
            if (slots.get(index) >>> 32 == hash >>> 32) {
                return index;
            }
        }
        return -1;
    }

    private int oldestIndex(long hash, long now) {
        int first = firstIndex(hash);
        int oldest = first;
        for (int index = first + 1; index < first + SLOTS_PER_BUCKET; index++) {
            if (ageOf(slots.get(index), now) > ageOf(slots.get(oldest), now)) {
                oldest = index;
            }
        }
        return oldest;
    }

    private static int firstIndex(long hash) {
        return Math.floorMod(hash, SLOTS / SLOTS_PER_BUCKET) * SLOTS_PER_BUCKET;
    }

    /** Returns the seconds since a slot was written. The difference is absolute, because a clock can be set back. */
    private static long ageOf(long slot, long now) {
        int seconds = secondsOf(now) - (int) slot;
        return slot == EMPTY ? Long.MAX_VALUE : Math.abs((long) seconds);
    }

    private static int secondsOf(long millis) {
        return (int) (millis / 1_000);
    }

    private static long hashOf(String entity) {
        return Hashing.farmHashFingerprint64().hashString(entity, UTF_8).asLong();
    }
}
