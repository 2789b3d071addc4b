package io.hereabouts.schemas.mqtt;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The event times for which a replay has evaluated an entity so far. The tracker writes it to the Kafka topic
 * {@code events} before the events of that period, and the recorder then replaces the events and visits of earlier
 * replays. Times are milliseconds since 1970. Immutable.
 *
 * @param replay the {@link ReplayId}
 * @param until the last event time, inclusive
 * @param gaps the {@linkplain ReplayedTimes#gaps gaps} in which the replay has no rows
 * @param began when Kafka stored the replay's first message about the entity, which orders the replays
 * @param messages the number of the replay's messages about the entity, without the results of aggregates
 * @param firstFix the time from which the replay knows the position; null if it has no positions, and so replaces no
 *     visit and no event of a collection
 * @param untested the alarms that have tested none of the messages, and whose earlier events therefore stay
 * @param tested the other alarms, by their names
 * @param undetected the kinds of events that collections leave out, such as {@code sites/exit}
 */
public record ReplayPeriod(
        String replay,
        long since,
        long until,
        List<Long> gaps,
        long began,
        long messages,
        @Nullable Long firstFix,
        List<String> untested,
        Map<String, TestedAlarm> tested,
        List<String> undetected) {

    /**
     * How a replay has tested an alarm.
     *
     * @param since the time of the first row that it has tested
     * @param delay the rule's {@code for} in milliseconds
     * @param hasClear whether the rule has a condition {@code clear}, so that an alarm can last while no row raises it
     * @param isContinued whether it has begun with the state in which another replay has left the alarm
     */
    public record TestedAlarm(long since, long delay, boolean hasClear, boolean isContinued) {}

    /** The topic name of the record, which no subscriber receives. */
    public static final String TOPIC = "$hereabouts/replays";

    /** The reason of an {@code exit} for the history which says that a visit is open at the last fix of a replay. */
    public static final String OPEN_VISIT = "open";

    /** The member of a replayed {@code cleared} event with the time of the last row during the alarm. */
    public static final String HELD = "held";

    public ReplayedTimes times() {
        return ReplayedTimes.of(since, gaps, until);
    }

    public ReplayPeriod with(ReplayedTimes times) {
        return new ReplayPeriod(
                replay,
                times.first(),
                times.last(),
                times.gaps(),
                began,
                messages,
                firstFix,
                untested,
                tested,
                undetected);
    }

    public String toJson() {
        try {
            return JsonMappers.PLAIN.writeValueAsString(this);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static ReplayPeriod parse(byte[] json) throws IOException {
        return JsonMappers.TOLERANT.readValue(json, ReplayPeriod.class);
    }
}
