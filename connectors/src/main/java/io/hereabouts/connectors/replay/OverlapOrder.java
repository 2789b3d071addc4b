package io.hereabouts.connectors.replay;

import io.hereabouts.model.entity.EntityId;
import java.time.LocalDateTime;
import java.time.zone.ZoneOffsetTransition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Assigns rows to the first or second pass through the hour that repeats at the end of daylight saving time. An
 * entity's rows belong to the first pass while their local times increase. The first row whose time does not increase,
 * and all later rows of the entity, belong to the second pass. For example, in 2:00, 2:30, 2:00, 2:30 the last two rows
 * are in the second pass.
 *
 * <p>An instance serves one file. Its memory grows with the number of entities that have rows in such an hour. Not
 * thread-safe.
 */
final class OverlapOrder {

    private final Map<Pass, LocalDateTime> last = new HashMap<>();
    private final Set<Pass> second = new HashSet<>();

    /** Identifies the rows of one entity within one repeated hour. */
    private record Pass(EntityId entity, ZoneOffsetTransition change) {}

    /**
     * Returns whether a row in the repeated hour belongs to the second pass. Call it once for each such row, in file
     * order.
     */
    boolean isSecond(EntityId entity, ZoneOffsetTransition change, LocalDateTime local) {
        Pass pass = new Pass(entity, change);
        if (second.contains(pass)) {
            return true;
        }
        LocalDateTime before = last.put(pass, local);
        if (before == null || local.isAfter(before)) {
            return false;
        }
        return second.add(pass);
    }
}
