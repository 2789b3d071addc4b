package io.hereabouts.history;

import com.google.common.collect.Comparators;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.topic.TopicFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Says how complete the state at a past time is; see {@link HistoryQueries#snapshot}. Immutable.
 *
 * @param coverage that of the selection's {@link Selection#range}
 * @param topics the topic filters that are or were recorded
 * @param incomplete the number of entities of which only the newest messages were read, so that they can lack older
 *     values
 */
public record Snapshot(Coverage coverage, List<TopicFilter> topics, int incomplete) {

    /**
     * The time and the entities of a snapshot.
     *
     * @param at the time, inclusive
     * @param maxAge the age beyond which the caller will ignore an entity; null if there is none
     * @param inside the only geofence whose visits the states will have; null for none
     */
    public record Selection(Instant at, @Nullable Duration maxAge, EntityPattern entities, @Nullable EntityId inside) {

        /** Returns the event times that are read. As a level does, a value holds for a day or for the maximum age. */
        public TimeRange range() {
            Duration usual = SeriesKind.LEVEL.defaultMaxAge();
            Instant from = at.minus(maxAge == null ? usual : Comparators.max(usual, maxAge));
            return new TimeRange(Comparators.max(from, TimeRange.ALL.from()), at.plusMillis(1));
        }
    }
}
