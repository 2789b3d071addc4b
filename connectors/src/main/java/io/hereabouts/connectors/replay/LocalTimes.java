package io.hereabouts.connectors.replay;

import io.hereabouts.model.entity.EntityId;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts the local times of one file to instants. Daylight saving time causes two special cases. A local time that is
 * skipped in spring is shifted by the gap, so that 2:00 becomes 3:00. A local time that occurs twice in autumn is
 * resolved by an {@link Overlap}. The memory grows with the number of entities that have rows in such an hour. Not
 * thread-safe.
 */
final class LocalTimes {

    /** The rule for a local time that occurs twice, because the clocks are set back. */
    enum Overlap {
        EARLIER,
        LATER,
        /**
         * An entity's rows belong to the first pass through the hour while their local times increase, and then to the
         * second pass. For example, in 2:00, 2:30, 2:00, 2:30 the last two rows are in the second pass.
         */
        ORDER
    }

    /**
     * The event time of a row.
     *
     * @param millis milliseconds since 1970-01-01T00:00Z
     * @param warning the adjustment that was made for daylight saving time; null if there was none
     */
    record EventTime(long millis, @Nullable RowWarning warning) {}

    /** Identifies the rows of one entity within one repeated hour. */
    private record Pass(@Nullable EntityId entity, ZoneOffsetTransition change) {}

    /** A record that was written so close to one of the two possible instants belongs to that instant. */
    private static final long MAX_WRITE_DELAY = Duration.ofMinutes(10).toMillis();

    private final Overlap overlap;
    private final Map<Pass, LocalDateTime> last = new HashMap<>();
    private final Set<Pass> second = new HashSet<>();

    LocalTimes(Overlap overlap) {
        this.overlap = overlap;
    }

    /** Converts the time of a row. Call it once for each row, in the order of the file. */
    EventTime of(LocalDateTime local, ZoneId zone, @Nullable EntityId entity) {
        return of(local, zone, entity, /* writtenAt= */ 0);
    }

    /**
     * Converts the time of a Kafka record. For {@link Overlap#ORDER}, the record's timestamp takes precedence, because
     * a source that has restarted does not know the earlier records.
     *
     * @param writtenAt the timestamp, in milliseconds since 1970; 0 if there is none
     */
    EventTime of(LocalDateTime local, ZoneId zone, @Nullable EntityId entity, long writtenAt) {
        ZoneOffsetTransition change = zone.getRules().getTransition(local);
        if (change == null) {
            return at(local, zone.getRules().getOffset(local), null);
        }
        if (change.isGap()) {
            return at(local, change.getOffsetBefore(), RowWarning.GAP_SHIFTED);
        }
        EventTime earlier = at(local, change.getOffsetBefore(), RowWarning.OVERLAP_EARLIER);
        EventTime later = at(local, change.getOffsetAfter(), RowWarning.OVERLAP_LATER);
        if (overlap != Overlap.ORDER) {
            return overlap == Overlap.LATER ? later : earlier;
        }
        Pass pass = new Pass(entity, change);
        if (Math.abs(writtenAt - earlier.millis) <= MAX_WRITE_DELAY) {
            last.put(pass, local);
            return earlier;
        }
        if (Math.abs(writtenAt - later.millis) <= MAX_WRITE_DELAY) {
            second.add(pass);
        }
        return isSecond(pass, local) ? later : earlier;
    }

    private boolean isSecond(Pass pass, LocalDateTime local) {
        LocalDateTime before = last.put(pass, local);
        if (before != null && !local.isAfter(before)) {
            second.add(pass);
        }
        return second.contains(pass);
    }

    private static EventTime at(LocalDateTime local, ZoneOffset offset, @Nullable RowWarning warning) {
        return new EventTime(local.toInstant(offset).toEpochMilli(), warning);
    }
}
