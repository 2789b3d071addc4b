package io.hereabouts.connectors.replay;

import io.hereabouts.connectors.replay.BadLineException.Kind;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.TimeFormat;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAccessor;
import java.time.zone.ZoneOffsetTransition;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Computes the event time of a row. The values of the time columns are joined with spaces, and parsed in one format.
 * Immutable.
 *
 * <p>Daylight saving time causes two special cases. A local time that is skipped in spring makes the line invalid,
 * unless the mapping asks to shift it by the gap, so that 2:00 becomes 3:00. A local time that occurs twice in autumn
 * is resolved by an {@link Overlap}.
 */
public final class EventTimes {

    private final List<String> columns;
    private final TimeFormat format;
    private final ZoneId zone;
    private final boolean shiftGaps;
    private final Overlap overlap;

    /**
     * Creates the rule for a mapping.
     *
     * @param shiftGaps true to shift the local times that daylight saving time skips; false to reject their lines
     * @param overlap the rule for local times that occur twice
     */
    EventTimes(List<String> columns, TimeFormat format, ZoneId zone, boolean shiftGaps, Overlap overlap) {
        this.columns = List.copyOf(columns);
        this.format = format;
        this.zone = zone;
        this.shiftGaps = shiftGaps;
        this.overlap = overlap;
    }

    List<String> columns() {
        return columns;
    }

    /** Returns the time zone of local times, or empty if the format has no local times. */
    Optional<ZoneId> localZone() {
        return format.hasLocalTimes() ? Optional.of(zone) : Optional.empty();
    }

    /**
     * Parses the event time of a row.
     *
     * @param entity the row's entity
     * @param order the state of the row's file, which resolves local times that occur twice by the order of the
     *     entity's rows
     */
    EventTime of(Row row, EntityId entity, OverlapOrder order) throws BadLineException {
        return of(row, entity, order, EventWindow.ALL);
    }

    /**
     * Parses the event time of a row that is needed only if it is within a window. A local time that does not exist is
     * not an error if the shifted time is outside the window; the shifted time is then returned.
     */
    EventTime of(Row row, EntityId entity, OverlapOrder order, EventWindow window) throws BadLineException {
        String text = text(row);
        try {
            TemporalAccessor found = format.parse(text);
            return found instanceof LocalDateTime local
                    ? local(local, entity, order, window)
                    : new EventTime(((Instant) found).toEpochMilli(), null);
        } catch (DateTimeException e) {
            throw new BadLineException(
                    Kind.TIME, "time '" + text + "' of " + String.join(", ", columns) + " is not " + format);
        }
    }

    private String text(Row row) throws BadLineException {
        StringBuilder joined = new StringBuilder();
        for (String column : columns) {
            joined.append(joined.isEmpty() ? "" : " ").append(row.text(column).strip());
        }
        return joined.toString();
    }

    private EventTime local(LocalDateTime local, EntityId entity, OverlapOrder order, EventWindow window)
            throws BadLineException {
        ZoneOffsetTransition change = zone.getRules().getTransition(local);
        if (change == null) {
            return at(local, zone.getRules().getOffset(local), null);
        }
        if (change.isGap()) {
            EventTime shifted = at(local, change.getOffsetBefore(), RowWarning.GAP_SHIFTED);
            if (!shiftGaps && window.contains(shifted.millis())) {
                throw new BadLineException(
                        Kind.TIME_GAP,
                        "time " + local + " does not exist in " + zone
                                + "; to publish the row, add \"gap\": \"shift\" to \"time\" in the mapping");
            }
            return shifted;
        }
        boolean later =
                switch (overlap) {
                    case EARLIER -> false;
                    case LATER -> true;
                    case ORDER -> order.isSecond(entity, change, local);
                };
        return later
                ? at(local, change.getOffsetAfter(), RowWarning.OVERLAP_LATER)
                : at(local, change.getOffsetBefore(), RowWarning.OVERLAP_EARLIER);
    }

    private static EventTime at(LocalDateTime local, ZoneOffset offset, @Nullable RowWarning warning) {
        return new EventTime(local.toInstant(offset).toEpochMilli(), warning);
    }

    /**
     * The event time of a row.
     *
     * @param millis milliseconds since 1970-01-01T00:00Z
     * @param warning the adjustment that was made for daylight saving time; null if there was none
     */
    record EventTime(long millis, @Nullable RowWarning warning) {}
}
