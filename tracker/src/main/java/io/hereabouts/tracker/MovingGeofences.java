package io.hereabouts.tracker;

import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.Distance;
import io.hereabouts.runtime.state.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The geofences of one collection that follow {@link MovingEntities}: a circle around each position, in a spatial
 * index. Times are epoch milliseconds. Only one thread may call {@link #move} and {@link #reconcile}; the other methods
 * are thread-safe.
 */
final class MovingGeofences {

    /**
     * The maximum number of these geofences that one entity can be in. Without it, the events and the stored visits
     * would grow with the square of a crowd.
     */
    static final int MAX_VISITS = 100;

    private final CollectionRule rule;
    private final EntityPattern pattern;
    private final MovingEntities entities;

    /** The entity ids by place. Guarded by this object's monitor. */
    private final FenceIndex<String> index = new FenceIndex<>();

    private final Map<String, FenceIndex.Entry<String>> entries = new ConcurrentHashMap<>();
    private volatile boolean hasMatched;
    private volatile boolean omitsGeofences;

    /** When Kafka stored the last fix that exceeded {@link #MAX_VISITS}. */
    private volatile long crowdedAt = Long.MIN_VALUE;

    MovingGeofences(CollectionRule rule, EntityPattern pattern, MovingEntities entities) {
        this.rule = rule;
        this.pattern = pattern;
        this.entities = entities;
    }

    CollectionRule rule() {
        return rule;
    }

    int size() {
        return entries.size();
    }

    boolean includes(String entity) {
        return pattern.matches(entity);
    }

    /** Returns the center of a geofence, however old; null if the entity has no position, or is no such geofence. */
    @Nullable
    Position positionOf(String entity) {
        return includes(entity) ? entities.of(entity) : null;
    }

    Circle circleAround(Position position) {
        return new Circle(position.location(), ((Distance.Fixed) rule.distance()).meters());
    }

    /**
     * Moves, adds or removes the geofence of an entity, if the collection includes the entity.
     *
     * @param position null if the entity has none
     */
    void move(String entity, @Nullable Position position) {
        if (!includes(entity)) {
            return;
        }
        if (position != null) {
            hasMatched = true;
        }
        FenceIndex.Entry<String> before = entries.get(entity);
        Circle circle = position == null || entities.isObsolete(position) ? null : circleAround(position);
        if (before == null && circle != null && entities.isFull()) {
            omitsGeofences = true;
            return;
        }
        synchronized (this) {
            if (before != null) {
                index.remove(before);
            }
            if (circle == null) {
                entries.remove(entity);
            } else {
                entries.put(entity, index.add(circle, entity));
            }
        }
    }

    /** Removes the geofences whose positions have become obsolete, and adds the missing geofences. */
    void reconcile(Map<String, Position> positions) {
        positions.forEach((entity, position) -> {
            if (!hasMatched || entries.containsKey(entity) == entities.isObsolete(position)) {
                move(entity, position);
            }
        });
        if (!entities.isFull()) {
            omitsGeofences = false;
        }
    }

    /** Returns the ids of the geofences that may cover a location. */
    synchronized List<String> candidates(Location location) {
        List<String> ids = new ArrayList<>();
        index.forEachCandidate(location, ids::add);
        return ids;
    }

    /** Returns the ids of the geofences that the line between two locations may meet, with duplicates. */
    synchronized List<String> candidates(Location from, Location to) {
        List<String> ids = new ArrayList<>();
        index.forEachCandidate(from, to, ids::add);
        return ids;
    }

    /** Notes that a fix, which Kafka stored at this time, has reached {@link #MAX_VISITS}. */
    void onCrowded(long appendedAt) {
        crowdedAt = appendedAt;
    }

    /** Returns what the author of the rule should know, to follow the collection's name; empty if there is nothing. */
    String warning() {
        if (!hasMatched) {
            return "has no geofences yet: no entity that matches '" + pattern + "' has published a live location";
        }
        if (omitsGeofences) {
            return "omits entities, because all collections together can have " + MovingEntities.MAX_GEOFENCES
                    + " moving geofences";
        }
        return crowdedAt < entities.newest() - entities.maxAge()
                ? ""
                : "omits events, because an entity can be in only " + MAX_VISITS
                        + " of its geofences at once; reduce 'distance'";
    }
}
