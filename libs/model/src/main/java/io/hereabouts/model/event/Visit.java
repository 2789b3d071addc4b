package io.hereabouts.model.event;

/**
 * A moving thing's stay in a geofence, from the enter event to the exit event. Immutable.
 *
 * @param millis the time since the enter event, by the times of the fixes. It is counted only until the dwell event,
 *     and is {@link #DWELT} afterward. It stays 0 if the geofence does not detect dwell events.
 */
public record Visit<F>(F fence, long millis) {

    /** The value of {@link #millis} after the dwell event of this visit has been reported. */
    public static final long DWELT = -1;
}
