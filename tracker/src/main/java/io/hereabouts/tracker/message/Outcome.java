package io.hereabouts.tracker.message;

/** The result of processing one record of the Kafka topic {@code publications}, which is the tag of a counter. */
public enum Outcome {
    APPLIED,
    /**
     * The publication was applied, but the entity has a newer fix, or the time of the fix has already been replayed.
     */
    LATE,
    /** The publication is a duplicate of the last reading on its topic name, and counts only as a sign of life. */
    DUPLICATE,
    /** The publication is marked as replayed, and was applied without affecting timers or live data. */
    REPLAYED,
    /** The publication names no entity, so there is no state that it could change. */
    NO_ENTITY,
    /**
     * The record was ignored, for example because it is a rerouted copy, an event or a test message, or because it
     * has a geofence.
     */
    SKIPPED,
    FORGOTTEN,
    /** The publication was ignored, because it is about a new entity that the {@code EntityQuota} refuses. */
    OVER_LIMIT,
    DEAD_LETTER
}
