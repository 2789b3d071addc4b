package io.hereabouts.schemas.mqtt;

import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.util.List;

/**
 * The event times for which a replay has evaluated an entity so far. The tracker writes it to the Kafka topic
 * {@code events} before the events of that period, and the recorder then replaces the events and visits of earlier
 * replays. Times are milliseconds since 1970. Immutable.
 *
 * @param replay the {@link ReplayId}
 * @param until the last event time, inclusive
 * @param began when Kafka stored the replay's first message about the entity, which orders the replays
 * @param messages the number of the replay's messages about the entity, without the results of aggregates
 * @param hasFixes false if the replay has no positions, and so replaces no visit and no event of a collection
 * @param untested the alarms that have tested none of the messages, and whose earlier events therefore stay
 * @param undetected the kinds of events that collections leave out, such as {@code sites/exit}
 */
public record ReplayPeriod(
        String replay,
        long since,
        long until,
        long began,
        long messages,
        boolean hasFixes,
        List<String> untested,
        List<String> undetected) {

    /** The topic name of the record, which no subscriber receives. */
    public static final String TOPIC = "$hereabouts/replays";

    /** The reason of an {@code exit} for the history which says that a visit is open at the last fix of a replay. */
    public static final String OPEN_VISIT = "open";

    public ReplayPeriod withSince(long time) {
        return new ReplayPeriod(replay, time, until, began, messages, hasFixes, untested, undetected);
    }

    public String toJson() {
        return JsonMappers.PLAIN.valueToTree(this).toString();
    }

    public static ReplayPeriod parse(byte[] json) throws IOException {
        return JsonMappers.TOLERANT.readValue(json, ReplayPeriod.class);
    }
}
