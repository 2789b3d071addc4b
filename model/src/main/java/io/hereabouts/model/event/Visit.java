package io.hereabouts.model.event;

/**
 * A thing's stay in a geofence, from enter to exit. Immutable.
 *
 * @param millis the time since the enter event, by the dates of the fixes; counted only while a dwell event is awaited,
 *     and {@link #DWELT} after that event
 */
public record Visit<F>(F fence, long millis) {

    public static final long DWELT = -1;
}
