package io.hereabouts.tracker.message;

import io.hereabouts.model.geofence.Event;
import java.util.Locale;

/** The kind of a {@link TrackerEvent}. The kinds at a geofence have the names and the order of {@link Event}. */
public enum EventKind {
    EXIT,
    CROSS,
    ENTER,
    INSIDE,
    DWELL,
    RAISED,
    CLEARED,
    SILENT,
    RESUMED;

    private final String word = name().toLowerCase(Locale.ROOT);

    /** Returns the name in topic names and payloads, such as {@code enter}. */
    @Override
    public String toString() {
        return word;
    }
}
