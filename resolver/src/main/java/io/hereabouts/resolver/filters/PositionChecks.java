package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.index.Deadlines;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.filters.Neighborhood.State;
import io.hereabouts.world.filter.SpatialFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Keeps the neighborhoods and geofences that depend on moving entities up to date. It periodically compares the
 * positions with which each of them was resolved with the current positions, so a move, a first position and a position
 * that has become too old are all the same case.
 *
 * <p>The circle of a geofence around an entity is replaced at once, which needs neither a thread nor the world model. A
 * neighborhood is queued to be resolved again, like after a change of the world model. That happens at most once a
 * second for each entity, because a tracker writes a position no more often. A second limit here would add its delay to
 * the tracker's, and exceed the two seconds within which a position counts.
 *
 * <p>Times are milliseconds of any monotonic clock. Not thread-safe.
 */
final class PositionChecks {

    /** The shortest pause between two comparisons. */
    static final long CHECK_MILLIS = 250;

    /** A slow resolution is followed by a pause this many times as long, which leaves its thread to the others. */
    private static final int PAUSE_PER_RESOLUTION_TIME = 4;

    /** The rate, 250 kB a second, to which one moving neighborhood's writes of slices and areas are limited. */
    private static final int BYTES_PER_MILLI = 250;

    /** The number of positions that one call compares. It bounds the time for which requests of edges have to wait. */
    private static final int MAX_COMPARED = 20_000;

    private final Neighborhoods neighborhoods;
    private final RefreshQueue refreshes;
    private final Deadlines<NeighborhoodId> checks = new Deadlines<>();

    PositionChecks(Neighborhoods neighborhoods, RefreshQueue refreshes) {
        this.neighborhoods = neighborhoods;
        this.refreshes = refreshes;
    }

    /** Schedules the first comparison after a resolution, if its result depends on positions. */
    void resolved(Neighborhood n, SpatialFilter filter, long now) {
        if (filter.positions().isEmpty()) {
            checks.remove(n.id);
        } else {
            long pause = Math.max(
                    filter.bytes() / BYTES_PER_MILLI, PAUSE_PER_RESOLUTION_TIME * (now - n.refreshedAt.orElse(now)));
            checks.put(n.id, now + Math.max(CHECK_MILLIS, pause));
        }
    }

    /** Makes the comparisons that are due. */
    void run(Function<EntityId, Optional<Location>> positions, long now, DecisionBuilder builder) {
        List<NeighborhoodId> due = new ArrayList<>();
        checks.takeDue(now, due::add);
        int compared = 0;
        for (NeighborhoodId id : due) {
            Neighborhood n = neighborhoods.get(id);
            // A neighborhood that is not active is scheduled again by its next resolution.
            if (n == null || n.state != State.ACTIVE) {
                continue;
            }
            if (compared >= MAX_COMPARED) {
                checks.put(id, now);
            } else {
                compared += n.positions.size();
                check(n, positions, now, builder);
            }
        }
    }

    private void check(
            Neighborhood n, Function<EntityId, Optional<Location>> positions, long now, DecisionBuilder builder) {
        if (n.positions.entrySet().stream().anyMatch(used -> !used.getValue().equals(positions.apply(used.getKey())))) {
            Geofence.AroundEntity around = around(n).orElse(null);
            if (around == null) {
                n.state = State.STALE;
                refreshes.add(n.id);
                return;
            }
            Optional<Location> position = positions.apply(around.entity());
            builder.install(n, SpatialFilter.around(around, position, n.fallback, n.worldVersion));
        }
        checks.put(n.id, now + CHECK_MILLIS);
    }

    private static Optional<Geofence.AroundEntity> around(Neighborhood n) {
        return Geofence.Resolved.ofCanonical(n.descriptor)
                .filter(Geofence.AroundEntity.class::isInstance)
                .map(Geofence.AroundEntity.class::cast);
    }
}
