package io.hereabouts.schemas.status;

import java.util.Locale;
import java.util.Optional;

/**
 * A limit of the tracker that can cost a value or an event, although the message is applied. A tracker reports the
 * limits that it has recently reached among the problems of its {@link TrackerStatus}.
 */
public enum TrackerLimit {
    FIELD_SIZE("has omitted a field of more than 4 KiB from the latest state"),
    VALUES("has evicted the oldest values of an entity, which may have 16 KiB on 100 topic names; that is harmless if"
            + " its topic name keeps changing"),
    GAPS("has caused no events for a late message, because it no longer has the entity's state from that time; that"
            + " is harmless if the message is a duplicate"),
    LATE_BUFFER("has sorted a buffer of late messages in parts, so an event can be late or missing; send a buffer"
            + " without pauses of 10 s, and before the present message if it has over 384 KiB"),
    FOR_IN_BUFFER("has not raised an alarm whose good value was measured after its 'for' had passed, but arrived"
            + " before; send the present message before a buffer"),
    DELAYED_FIX("may have missed or invented an event, because a fix is older than the last two positions of a moving"
            + " geofence; let the devices send their fixes sooner, or raise 'distance'");

    /** No document of rules has this key, so a limit is not mistaken for the problem of a rule. */
    private static final String KEY = "tracker";

    private final String text;

    TrackerLimit(String text) {
        this.text = text;
    }

    /** Returns the value of the metric's tag. */
    public String tag() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the report that an entity has reached this limit. The subject of its text is the tracker. */
    public RuleProblem reachedBy(String entity) {
        return new RuleProblem(KEY, tag(), text + ". An example is " + entity);
    }

    /** Returns the text of {@link #reachedBy} if a tracker reports this limit. */
    public Optional<String> reportIn(TrackerStatus status) {
        return status.problemOf(KEY, tag()).map(RuleProblem::text);
    }
}
