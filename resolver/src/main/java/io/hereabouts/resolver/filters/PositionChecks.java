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
 * neighborhood is queued to be resolved again, like after a change of the world model, but at most once a second. Times
 * are milliseconds of any monotonic clock. Not thread-safe.
 */
final class PositionChecks {

    /** The pause between two comparisons, while the positions are unchanged. */
    static final long CHECK_MILLIS = 250;

    /** The period with which a neighborhood is resolved again while its references keep moving. */
    static final long REFRESH_MILLIS = 1_000;

    /**
     * How late a resolution may begin without postponing the next one. Otherwise the delays of the caller's timer would
     * add up, and the resolutions would fall further and further behind positions that arrive once a second.
     */
    private static final long TOLERANCE_MILLIS = 200;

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
        } else if (around(n).isPresent()) {
            schedule(n, now + CHECK_MILLIS);
        } else {
            long begun = n.refreshedAt.orElse(now);
            long period = Math.max(REFRESH_MILLIS, filter.bytes() / BYTES_PER_MILLI);
            long byPeriod = Math.max(Math.min(n.checkAt, begun), begun - TOLERANCE_MILLIS) + period;
            schedule(n, Math.max(byPeriod, now + PAUSE_PER_RESOLUTION_TIME * (now - begun)));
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
                schedule(n, now);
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
            builder.install(n, SpatialFilter.around(around, positions.apply(around.entity()), n.worldVersion));
        }
        schedule(n, now + CHECK_MILLIS);
    }

    private void schedule(Neighborhood n, long at) {
        n.checkAt = at;
        checks.put(n.id, at);
    }

    private static Optional<Geofence.AroundEntity> around(Neighborhood n) {
        return Geofence.Resolved.ofCanonical(n.descriptor)
                .filter(Geofence.AroundEntity.class::isInstance)
                .map(Geofence.AroundEntity.class::cast);
    }
}
