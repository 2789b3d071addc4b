package io.hereabouts.tracker;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.GeofenceSource;
import io.hereabouts.runtime.state.Position;
import io.hereabouts.schemas.record.UndecodableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The last positions of the entities that are moving geofences, as the Kafka topic {@code state} has them, and the
 * {@link MovingGeofences} of each collection. All tasks of a tracker share an instance.
 *
 * <p>An old position is kept, because only the tracker's timers may decide that it is stale, but it leaves the spatial
 * indexes. Times are epoch milliseconds. Only one thread may call {@link #apply}, {@link #reindex} and {@link #clear};
 * the other methods are thread-safe.
 */
final class MovingEntities {

    /** Supplies the positions. */
    interface Source {

        /**
         * Loads the positions for collections with moving geofences, and keeps them up to date until the next call.
         * Blocks until the existing positions are loaded.
         */
        MovingEntities follow(List<CollectionRule> rules) throws InterruptedException;
    }

    /** The instance for rules without moving geofences. */
    static final MovingEntities NONE = new MovingEntities(List.of(), Duration.ZERO, 0);

    /** The maximum number of geofences in the indexes of all collections together. Each takes about a kilobyte. */
    static final int MAX_GEOFENCES = 200_000;

    /** The time after which a fix that a tracker has processed is certain to be readable in {@code state}. */
    private static final long WRITE_DELAY_MILLIS = 2_000;

    private final long maxAge;
    private final int maxGeofences;
    private final List<MovingGeofences> collections = new ArrayList<>();
    private final Map<String, Position> positions = new ConcurrentHashMap<>();

    /** False until the first {@link #reindex}, so that loading does not move geofences along their whole history. */
    private volatile boolean isIndexed;

    /** When Kafka stored the newest publication that has set a position. */
    private volatile long newest;

    private volatile long completeUntil;

    // The remaining fields are guarded by this object's monitor.
    private long processedUntil;
    private long processedAt;

    /** Creates an instance without positions for those of the rules that have moving geofences. */
    MovingEntities(List<CollectionRule> rules, Duration maxAge, int maxGeofences) {
        this.maxAge = maxAge.toMillis();
        this.maxGeofences = maxGeofences;
        for (CollectionRule rule : rules) {
            if (rule.geofences() instanceof GeofenceSource.Moving moving) {
                collections.add(new MovingGeofences(rule, moving.pattern(), this));
            }
        }
    }

    List<CollectionRule> rules() {
        return collections.stream().map(MovingGeofences::rule).toList();
    }

    List<MovingGeofences> collections() {
        return collections;
    }

    /** Returns the collection with this name; null unless it has moving geofences. */
    @Nullable
    MovingGeofences collection(String name) {
        for (MovingGeofences collection : collections) {
            if (collection.rule().name().equals(name)) {
                return collection;
            }
        }
        return null;
    }

    /** Returns the milliseconds for which a fix is recent. */
    long maxAge() {
        return maxAge;
    }

    long newest() {
        return newest;
    }

    /** Returns the last position of an entity, however old; null if it has none, or is in no collection. */
    @Nullable
    Position of(String entity) {
        return positions.get(entity);
    }

    /**
     * Applies a record of the Kafka topic {@code state}, and returns whether it has a new fix of a moving geofence.
     *
     * @param value null for a tombstone
     */
    boolean apply(EntityId id, byte @Nullable [] value) throws UndecodableException {
        String entity = id.value();
        if (collections.stream().noneMatch(collection -> collection.includes(entity))) {
            return false;
        }
        Position position = Position.decode(value);
        if (position == null) {
            positions.remove(entity);
        } else if (position.isSameFix(positions.get(entity))) {
            return false;
        } else {
            positions.put(entity, position);
            newest = Math.max(newest, position.heardAt());
        }
        if (isIndexed) {
            for (MovingGeofences collection : collections) {
                collection.move(entity, position);
            }
        }
        return position != null;
    }

    /** Removes the old positions from the indexes, and adds the missing ones. Takes time for each position. */
    void reindex() {
        collections.forEach(collection -> collection.reconcile(positions));
        isIndexed = true;
    }

    /** Returns whether a position is so old that no further fix will be tested against it. */
    boolean isObsolete(Position position) {
        // The second bound works from the start. It leaves time for the partitions that are behind the others.
        return position.time() + maxAge < Math.max(completeUntil, newest - maxAge);
    }

    boolean isFull() {
        return collections.stream().mapToInt(MovingGeofences::size).sum() >= maxGeofences;
    }

    synchronized void clear() {
        isIndexed = false;
        completeUntil = 0;
        processedUntil = 0;
        positions.keySet().forEach(entity -> collections.forEach(collection -> collection.move(entity, null)));
        positions.clear();
    }

    /**
     * Returns the time up to which the positions include all publications. If an entity's position was stale at that
     * time, the entity really had not reported a newer one.
     */
    long completeUntil() {
        return completeUntil;
    }

    /**
     * Notes how far the trackers have processed all partitions. The positions are complete up to that time once its
     * fixes have been written to {@code state}, and have been {@linkplain #onReadToEnd read} from there.
     *
     * @param now the wall clock time
     */
    synchronized void onProcessed(long until, long now) {
        if (processedUntil == completeUntil && until > completeUntil) {
            processedUntil = until;
            processedAt = now;
        }
    }

    /** Notes that all committed records of {@code state} have been applied at this wall clock time. */
    synchronized void onReadToEnd(long now) {
        if (Math.abs(now - processedAt) >= WRITE_DELAY_MILLIS) {
            completeUntil = processedUntil;
        }
    }
}
