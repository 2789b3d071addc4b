package io.hereabouts.tracker.time;

import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.FieldTime;
import io.hereabouts.schemas.avro.LiveTopic;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.TrackedEntity;
import java.util.List;

/**
 * The rules for append timestamps that go backward. That happens if the clock of a Kafka broker is set back, or if a
 * broker with a slower clock becomes the leader. Times are epoch milliseconds. Stateless.
 */
public final class ClockSetBack {

    /** The usual difference between the clocks of two brokers is far less than this, and is ignored. */
    private static final long TOLERANCE_MILLIS = 5_000;

    private ClockSetBack() {}

    /** Returns whether the clock was set back between two timestamps, which Kafka has assigned in this order. */
    public static boolean isBetween(long first, long second) {
        return second < first - TOLERANCE_MILLIS;
    }

    /**
     * Returns the state to which a publication must be applied. If the clock was set back since the entity's last
     * publication, the result is a copy whose last messages are dated before this publication. Otherwise all messages
     * would be late until the clock had caught up. The times that events have already reported are kept.
     */
    public static TrackedEntity stateBefore(long appendedAt, TrackedEntity stored) {
        if (!isBetween(stored.getLastHeard(), appendedAt)) {
            return stored;
        }
        // The event time of the publication is a little before its append time.
        long latest = appendedAt - TOLERANCE_MILLIS;
        TrackedEntity.Builder copy = TrackedEntity.newBuilder(stored)
                .setLastHeard(appendedAt)
                .setTripGaps(List.of())
                .setLateMessages(List.of())
                .setWaitingFix(null);
        if (copy.getFix() != null) {
            copy.setFix(notAfter(latest, copy.getFix()));
        }
        if (copy.getLiveTopics() != null) {
            copy.getLiveTopics()
                    .replaceAll(each -> new LiveTopic(each.getTopic(), Math.min(each.getLastHeard(), appendedAt)));
        }
        copy.getPayloads().replaceAll(each -> notAfter(latest, each));
        copy.getTracks()
                .replaceAll(each -> CollectionTrack.newBuilder(each)
                        .setFix(notAfter(latest, each.getFix()))
                        .build());
        copy.getAlarmTracks()
                .replaceAll(each -> AlarmTrack.newBuilder(each)
                        .setTime(Math.min(each.getTime(), latest))
                        .setTopics(List.of())
                        .setGaps(List.of())
                        .build());
        return copy.build();
    }

    private static StateFix notAfter(long time, StateFix fix) {
        return StateFix.newBuilder(fix).setTime(Math.min(fix.getTime(), time)).build();
    }

    private static StatePayload notAfter(long time, StatePayload payload) {
        List<FieldTime> fields = payload.getFieldTimes().stream()
                .map(field -> new FieldTime(field.getName(), Math.min(field.getTime(), time), field.getDelay()))
                .toList();
        return new StatePayload(
                payload.getTopic(),
                Math.min(payload.getTime(), time),
                payload.getPayload(),
                payload.getDelay(),
                Math.min(payload.getReplacedAt(), time),
                fields);
    }
}
