package io.hereabouts.history;

import com.google.common.collect.Comparators;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The time and the entities of a snapshot, which is their state at a past time. Immutable.
 *
 * @param at the time, inclusive
 * @param maxAge the age beyond which an entity is omitted; null for none
 * @param inside the only geofence whose visits the states will have; null for none
 */
public record SnapshotSelection(
        Instant at,
        @Nullable Duration maxAge,
        EntityPattern entities,
        @Nullable EntityId inside) {

    /**
     * Returns the times to read: the 24 hours before {@code at}, or {@code maxAge} if that is longer. They are arrivals
     * for the items of feeds, and event times for other messages.
     */
    public TimeRange range() {
        Duration usual = SeriesKind.LEVEL.defaultMaxAge();
        Instant from = at.minus(maxAge == null ? usual : Comparators.max(usual, maxAge));
        return new TimeRange(Comparators.max(from, TimeRange.ALL.from()), at.plusMillis(1));
    }
}
