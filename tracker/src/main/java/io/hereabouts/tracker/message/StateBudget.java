package io.hereabouts.tracker.message;

import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.OpenAlarm;
import io.hereabouts.schemas.avro.ReplayedAlarms;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.status.TrackerLimit;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.apache.avro.specific.SpecificRecordBase;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the state of one entity within a Kafka record of 1 MiB. There is one policy: a part asks before it grows, and
 * stays as it is if the whole state would exceed the limit of that {@link Part}. Nothing that is stored is given up.
 * The quarter above the highest limit is left for the parts that have small limits of their own: the values, the topic
 * names and the silence timers.
 *
 * <p>Sizes are encoded bytes. They include the names of collections and rules, which the record in the Kafka topic
 * {@code state} repeats for each visit and each alarm. An instance belongs to one {@code EntityTrack}, and measures the
 * stored state only if that state grows. Not thread-safe.
 */
public final class StateBudget {

    /** The parts that can grow large. Their limits ascend, so that no part can crowd out a more important one. */
    public enum Part {
        /** Gaps, waiting late messages, and further spans of replayed time. */
        PAST(512 << 10),
        /** Visits, and the places of aggregates. */
        PLACES(704 << 10),
        ALARMS(768 << 10);

        private final int maxStateBytes;

        Part(int maxStateBytes) {
            this.maxStateBytes = maxStateBytes;
        }
    }

    public static final String EXCEEDED = "the entity's state would be too large, because of too many geofences or"
            + " alarms at once, or very long topic names";

    private @Nullable TrackedEntity unmeasured;
    private long storedBytes;
    private long addedBytes;
    private boolean isExceeded;
    private final Set<TrackerLimit> reached = EnumSet.noneOf(TrackerLimit.class);

    /** Creates the budget for changes to a stored state, which is null for a new entity. */
    public StateBudget(@Nullable TrackedEntity stored) {
        this.unmeasured = stored;
    }

    /** Returns whether a part may grow by so many bytes, and counts them if so. A part may always shrink. */
    public boolean grow(Part part, long bytes) {
        if (bytes > 0 && addedBytes + bytes > 0 && storedBytes() + addedBytes + bytes > part.maxStateBytes) {
            isExceeded |= part != Part.PAST;
            return false;
        }
        addedBytes += bytes;
        return true;
    }

    /** Counts the bytes that a part has freed. */
    public void release(long bytes) {
        addedBytes -= bytes;
    }

    /** Returns whether a visit, a place or an alarm has been refused. */
    public boolean isExceeded() {
        return isExceeded;
    }

    /** Notes that a part has reached a limit of its own. */
    public void reach(TrackerLimit limit) {
        reached.add(limit);
    }

    public Set<TrackerLimit> reachedLimits() {
        return reached;
    }

    private long storedBytes() {
        if (unmeasured != null) {
            storedBytes = bytesOf(unmeasured) + repeatedBytes(unmeasured.getTracks());
            for (ReplayedTrip trip : unmeasured.getReplayedTrips()) {
                storedBytes += repeatedBytes(trip.getTracks());
            }
            for (AlarmTrack track : unmeasured.getAlarmTracks()) {
                long alarms = track.getAlarms().size();
                for (ReplayedAlarms span : track.getReplayed()) {
                    alarms += span.getAlarms().size();
                }
                storedBytes += alarms * bytesOf(track.getRule());
            }
            unmeasured = null;
        }
        return storedBytes;
    }

    public static long bytesOf(@Nullable SpecificRecordBase record) {
        return record == null ? 0 : Framing.sizeOf(record);
    }

    public static long bytesOfTrack(@Nullable CollectionTrack track) {
        return track == null ? 0 : bytesOf(track) + repeatedBytes(List.of(track));
    }

    public static long bytesOfAlarm(String rule, @Nullable OpenAlarm alarm) {
        return alarm == null ? 0 : bytesOf(alarm) + bytesOf(rule);
    }

    private static long repeatedBytes(List<CollectionTrack> tracks) {
        return tracks.stream()
                .mapToLong(track -> track.getVisits().size() * bytesOf(track.getCollection()))
                .sum();
    }

    private static long bytesOf(String name) {
        return Utils.utf8Length(name) + 2L;
    }
}
