package io.hereabouts.rules.device;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The values that a mapping has read from a message, or from one of its items. A value is absent if the mapping
 * does not define it, or if it is listed in {@code missing}. Immutable.
 *
 * @param location the location, which carries the time of the fix; that is {@code time} unless the rule reads both
 * @param time the event time, in milliseconds since 1970
 * @param geofence the text of the message's geofence, which has not been parsed
 * @param expires when the message ends, in milliseconds since 1970
 * @param hasRejectedPosition whether {@code when} is false, or the position is 0,0 or out of range; false if the
 *     message merely has no position
 * @param hasInvalidPosition whether the position is out of range, is not numeric, or has only one coordinate
 * @param missing for each value that could not be read, the reason. The keys are {@code entity}, {@code location},
 *     {@code accuracy}, {@code time}, {@code geofence} and {@code expires}, in this order.
 * @param messageId the id that all copies of the message share
 */
public record Metadata(
        @Nullable EntityId entity,
        @Nullable ReportedLocation location,
        OptionalLong time,
        @Nullable String geofence,
        OptionalLong expires,
        boolean hasRejectedPosition,
        boolean hasInvalidPosition,
        Map<String, String> missing,
        @Nullable String messageId,
        ZoneDoubts zoneDoubts) {

    /** Which times were written without an offset, and have been read as UTC or with a fixed offset. */
    public record ZoneDoubts(boolean ofTime, boolean ofFix) {
        static final ZoneDoubts NONE = new ZoneDoubts(false, false);

        public boolean exist() {
            return ofTime || ofFix;
        }
    }

    /** The metadata of a message that no rule describes. */
    public static final Metadata NONE = of(null);

    private static final long MAX_EXPIRY_SECONDS = 0xFFFF_FFFFL;

    static Metadata of(@Nullable EntityId entity) {
        return new Metadata(
                entity,
                null,
                OptionalLong.empty(),
                null,
                OptionalLong.empty(),
                false,
                false,
                Map.of(),
                null,
                ZoneDoubts.NONE);
    }

    /** Returns these values with another event time. A fix that has a time of its own keeps it. */
    public Metadata dated(long millis) {
        OptionalLong other = OptionalLong.of(millis);
        ReportedLocation at = location != null && location.time().equals(time) ? location.dated(other) : location;
        return withTimes(other, at);
    }

    /** Returns these values with the event time and the time of the fix both moved by some milliseconds. */
    Metadata shifted(long millis) {
        ReportedLocation at = location == null ? null : location.dated(plus(location.time(), millis));
        return withTimes(plus(time, millis), at);
    }

    /** Returns the event time if its zone is in doubt, or else the time of the fix if that is. */
    OptionalLong timeInDoubt() {
        if (zoneDoubts.ofTime()) {
            return time;
        }
        return zoneDoubts.ofFix() && location != null ? location.time() : OptionalLong.empty();
    }

    /** Returns these values with the times whose zone is in doubt moved back by some milliseconds. */
    Metadata withoutZoneError(long error) {
        return withTimes(
                zoneDoubts.ofTime() ? plus(time, -error) : time,
                zoneDoubts.ofFix() && location != null ? location.dated(plus(location.time(), -error)) : location);
    }

    private static OptionalLong plus(OptionalLong time, long millis) {
        return time.isEmpty() ? time : OptionalLong.of(time.getAsLong() + millis);
    }

    private Metadata withTimes(OptionalLong other, @Nullable ReportedLocation at) {
        return new Metadata(
                entity,
                at,
                other,
                geofence,
                expires,
                hasRejectedPosition,
                hasInvalidPosition,
                missing,
                messageId,
                zoneDoubts);
    }

    /**
     * Returns the Message Expiry Interval in seconds, rounded up, of a message that is published now. Returns 0 if the
     * message has ended, and null if it has no end. Both times are in milliseconds since 1970.
     */
    public static @Nullable Long expiryInterval(OptionalLong expires, long now) {
        return expires.isEmpty()
                ? null
                : Math.min(MAX_EXPIRY_SECONDS, (Math.max(now, expires.getAsLong()) - now + 999) / 1_000);
    }

    /**
     * Returns the entries of {@code missing} that are reported to users. A missing time is omitted if the location is
     * missing too, because devices also send other kinds of message, with neither a position nor a time.
     */
    public Map<String, String> problems() {
        if (!missing.containsKey("location")) {
            return missing;
        }
        Map<String, String> problems = new LinkedHashMap<>(missing);
        problems.remove("time");
        return problems;
    }

    public int geofenceLength() {
        return geofence == null ? 0 : geofence.length();
    }

    /** Returns whether the mapping defines an entity id, even if the message lacks a value for that id. */
    public boolean isAboutEntity() {
        return entity != null || missing.containsKey("entity");
    }
}
