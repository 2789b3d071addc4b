package io.hereabouts.tracker.geofence;

import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.ops.HeapSizes;
import io.hereabouts.schemas.mqtt.FixSources;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The recent positions of one moving geofence, at most one for each second, in the order in which Kafka has stored
 * them. A trail is never empty. Times are epoch milliseconds. Thread-safe.
 */
final class Trail {

    private static final long MIN_INTERVAL = 1_000;
    private static final int TRAIL_BYTES = 400;

    /**
     * A live fix, which is the entity's position until the next one.
     *
     * @param time the fix's own time, from which its age is counted
     * @param since when Kafka stored the fix
     * @param previous the fix from which the entity has come; null if there is none
     */
    record Position(
            double lon,
            double lat,
            long time,
            long since,
            @Nullable LastFix previous) {

        /** A time that is never recent, and before which no fix is late. */
        private static final long NO_FIX = Long.MIN_VALUE / 4;

        private static final double METERS_PER_DEGREE = 111_000;

        /** Returns the position of an entity that was forgotten at the given time. */
        static Position forgotten(long since) {
            return new Position(0, 0, NO_FIX, since, null);
        }

        boolean isForgotten() {
            return time == NO_FIX;
        }

        Location location() {
            return new Location(lon, lat);
        }

        /** Returns whether the entity has moved by more than the given meters since its previous fix. */
        boolean hasMoved(double meters) {
            return previous != null && location().distance(new Location(previous.lon(), previous.lat())) > meters;
        }

        /** Returns this position, moved by a fraction of the way from one fix to another. */
        Position shifted(double fraction, LastFix from, LastFix to) {
            double east = Math.IEEEremainder(to.lon() - from.lon(), 360);
            double north = to.lat() - from.lat();
            return new Position(
                    Math.IEEEremainder(lon + fraction * east, 360),
                    Math.clamp(lat + fraction * north, -90, 90),
                    time,
                    since,
                    previous);
        }

        /** Returns where the entity was at an earlier time, on the straight line from its previous fix. */
        Position backAt(long earlier) {
            return previous == null
                    ? this
                    : shifted(Math.min(1, (time - earlier) / (double) (time - previous.time())), toFix(), previous);
        }

        /**
         * Returns for how long before a time {@link #backAt} errs by less than the given meters, if the entity has kept
         * its speed; {@link Long#MAX_VALUE} if it has not moved. The distance is rough, because a geodesic is slow.
         */
        long millisKnownBefore(long now, double meters) {
            if (previous == null) {
                return Long.MAX_VALUE;
            }
            double east = Math.IEEEremainder(lon - previous.lon(), 360) * Math.cos(Math.toRadians(lat));
            double north = lat - previous.lat();
            double leg = Math.sqrt(east * east + north * north) * METERS_PER_DEGREE;
            return leg == 0
                    ? Long.MAX_VALUE
                    : Math.round(now - previous.time() + meters / leg * (time - previous.time()));
        }

        Position withSince(long other) {
            return new Position(lon, lat, time, other, previous);
        }

        LastFix toFix() {
            return new LastFix(lon, lat, time);
        }
    }

    private final String entity;
    private final String owner;
    private final List<Position> positions = new ArrayList<>(2);

    /** Who has given the positions, as {@link FixSources} encodes it. Only the thread that adds positions uses it. */
    long sources = FixSources.NONE;

    /** A later position that could be a stray fix. It counts from the end of its wait, which is its {@code since}. */
    private @Nullable Position waiting;

    /** @param owner the sender of the first position, against whose shares the geofence counts */
    Trail(String entity, String owner, Position first) {
        this.owner = owner;
        this.entity = entity;
        positions.add(first);
    }

    String entity() {
        return entity;
    }

    String owner() {
        return owner;
    }

    /** Returns the heap of the trail with one position, including its entries in a map and in an index. */
    long heapBytes() {
        return TRAIL_BYTES + HeapSizes.bytesOf(entity);
    }

    /** Appends a position. Returns false if it has replaced the last position, which was less than a second old. */
    synchronized boolean add(Position position) {
        long since = last().since;
        if (position.since - since >= MIN_INTERVAL) {
            return positions.add(position);
        }
        // The new position counts from the earlier time, so that no later lookup goes back to the position before.
        positions.set(positions.size() - 1, position.withSince(since));
        return false;
    }

    synchronized @Nullable Position waiting() {
        return waiting;
    }

    /** Replaces the waiting position; null discards it. */
    synchronized void setWaiting(@Nullable Position position) {
        waiting = position;
    }

    /** Appends the waiting position, so that it counts from the given time at the latest. */
    synchronized void confirmWaiting(long time) {
        if (waiting != null) {
            var _ = add(waiting.withSince(Math.min(waiting.since, time)));
            waiting = null;
        }
    }

    synchronized int size() {
        return positions.size();
    }

    /** Returns the last position that does not wait. */
    synchronized Position last() {
        return positions.getLast();
    }

    /** Returns the last position, even if it waits. */
    synchronized Position newest() {
        return waiting == null ? last() : waiting;
    }

    /** Returns the position at a time, however old it was then; null if the trail begins later. */
    synchronized @Nullable Position at(long time) {
        if (waiting != null && waiting.since <= time) {
            return waiting;
        }
        int count = countUntil(time);
        return count == 0 ? null : positions.get(count - 1);
    }

    /** Returns the positions that {@link #at} returns from one time until another. */
    synchronized List<Position> during(long from, long until) {
        List<Position> found = new ArrayList<>(positions.subList(Math.max(0, countUntil(from) - 1), countUntil(until)));
        if (waiting != null && waiting.since <= until) {
            found.add(waiting);
        }
        return found;
    }

    /** Removes the positions that were already replaced at a time, and returns the number of remaining positions. */
    synchronized int trim(long time) {
        positions.subList(0, Math.max(0, countUntil(time) - 1)).clear();
        return positions.size();
    }

    private int countUntil(long time) {
        int low = 0;
        int high = positions.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (positions.get(middle).since <= time) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
