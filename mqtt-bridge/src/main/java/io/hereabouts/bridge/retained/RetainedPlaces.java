package io.hereabouts.bridge.retained;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.LocationIndex;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The spatial index of the retained messages that have a location or a geofence. The time of a search depends on the
 * messages near the place, and not on the number of all messages. Thread-safe.
 */
public final class RetainedPlaces {

    private record Entry(RetainedMessage message, FenceIndex.@Nullable Entry<RetainedMessage> geofence) {}

    private final ReadWriteLock lock = new ReentrantReadWriteLock();
    private final Map<RetainedKey, Entry> byKey = new ConcurrentHashMap<>();
    private final LocationIndex<RetainedMessage> byLocation = new LocationIndex<>();
    private final FenceIndex<RetainedMessage> byGeofence = new FenceIndex<>();
    private final RetainedIndex<RetainedMessage> withGeofence = new RetainedIndex<>();

    /** Replaces the message with the same key. A message without a location and a geofence only removes that. */
    public void put(RetainedMessage message) {
        replace(message.key(), message.hasPlace() ? message : null);
    }

    public void remove(RetainedKey key) {
        replace(key, null);
    }

    private void replace(RetainedKey key, @Nullable RetainedMessage next) {
        Area geofence = next == null ? null : next.geofence(WorkBudget.UNLIMITED);
        Location location = next == null ? null : next.location();
        lock.writeLock().lock();
        try {
            Entry before = next == null
                    ? byKey.remove(key)
                    : byKey.put(key, new Entry(next, geofence == null ? null : byGeofence.add(geofence, next)));
            if (before != null) {
                byLocation.remove(before.message());
                Optional.ofNullable(before.geofence()).ifPresent(byGeofence::remove);
            }
            if (next != null && location != null) {
                byLocation.put(next, location);
            }
            if (next != null && geofence != null) {
                withGeofence.put(key, next);
            } else if (before != null && before.geofence() != null) {
                withGeofence.remove(key);
            }
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** Returns the messages that have a geofence, from a key on, in the order of their keys. */
    Stream<RetainedMessage> withGeofence(RetainedKey first) {
        return withGeofence.from(first);
    }

    boolean isEmpty() {
        return byKey.isEmpty();
    }

    @Nullable
    RetainedMessage get(RetainedKey key) {
        Entry entry = byKey.get(key);
        return entry == null ? null : entry.message();
    }

    /**
     * Returns the messages whose location may be in the area.
     *
     * @param limit the number of messages that the search may examine
     * @throws TooComplexException if the search exceeds the limit
     */
    Collection<RetainedMessage> locatedIn(Area area, int limit) {
        lockForReading();
        try {
            return byLocation.candidates(area, limit).orElseThrow(RetainedPlaces::tooMany);
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Returns the messages whose geofence may cover the location. The limit applies as in {@link #locatedIn}. */
    Collection<RetainedMessage> addressedTo(Location location, int limit) {
        List<RetainedMessage> found = new ArrayList<>();
        lockForReading();
        try {
            byGeofence.forEachCandidate(location, message -> {
                if (found.size() == limit) {
                    throw tooMany();
                }
                found.add(message);
            });
            return found;
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Overtakes a waiting writer, because that writer can be waiting for a long search on another thread. */
    private void lockForReading() {
        if (!lock.readLock().tryLock()) {
            lock.readLock().lock();
        }
    }

    private static TooComplexException tooMany() {
        return new TooComplexException("too many retained messages are near the place");
    }
}
