package io.hereabouts.replay;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.TimeFormat;
import io.hereabouts.replay.BadLineException.Kind;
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
 * Event times out of columns: the values are joined by a space and read in one format. A local time that daylight saving
 * leaves out is an error of its line, unless the mapping says that the file's clock did not know of the change yet: then
 * it is shifted by the gap, 2:00 becoming 3:00. A local time that comes twice is resolved by an {@link Overlap}. Immutable.
 */
public final class EventTimes {

    private final List<String> columns;
    private final TimeFormat format;
    private final ZoneId zone;
    private final boolean shiftGaps;
    private final Overlap overlap;

    /**
     * @param shiftGaps whether local times that daylight saving leaves out are shifted, else refused
     * @param overlap what local times are that come twice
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

    /** The zone of local times; empty where there are none. */
    Optional<ZoneId> localZone() {
        return format.hasLocalTimes() ? Optional.of(zone) : Optional.empty();
    }

    /**
     * @param entity of the row
     * @param order of the rows of its file
     */
    EventTime of(Row row, EntityId entity, OverlapOrder order) throws BadLineException {
        String text = text(row);
        try {
            TemporalAccessor found = format.parse(text);
            return found instanceof LocalDateTime local
                    ? local(local, entity, order)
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

    private EventTime local(LocalDateTime local, EntityId entity, OverlapOrder order) throws BadLineException {
        ZoneOffsetTransition change = zone.getRules().getTransition(local);
        if (change == null) {
            return at(local, zone.getRules().getOffset(local), null);
        }
        if (change.isGap()) {
            if (!shiftGaps) {
                throw new BadLineException(Kind.TIME_GAP, "time " + local + " does not exist in " + zone);
            }
            return at(local, change.getOffsetBefore(), RowWarning.GAP_SHIFTED);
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
     * @param millis since 1970-01-01T00:00Z
     * @param warning what daylight saving did to it, null for nothing
     */
    record EventTime(long millis, @Nullable RowWarning warning) {}
}
