package io.hereabouts.model.geofence;

import java.util.Locale;
import java.util.stream.Stream;

/**
 * The kinds of event that a moving thing can cause at a geofence. The names follow Tile38. The events of one fix are
 * reported in the order of these constants.
 */
public enum Event {
    /** The thing has left: the fix is outside by more than the hysteresis, and by more than the fix's accuracy. */
    EXIT,
    /** The thing has passed through: this fix and the previous fix are outside, but the line between them is not. */
    CROSS,
    /** The thing has entered: the fix is inside, and begins a visit. */
    ENTER,
    /** The thing is inside. Every fix inside the geofence causes this event. */
    INSIDE,
    /** The thing has stayed for the dwell time since the enter event. Occurs at most once in a visit. */
    DWELL;

    private final String word = name().toLowerCase(Locale.ROOT);

    /**
     * Returns the event with this lowercase name, such as {@code enter}.
     *
     * @throws IllegalArgumentException if there is no such event
     */
    public static Event parse(String word) {
        return Stream.of(values())
                .filter(event -> event.word.equals(word))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "unknown event '" + word + "', expected enter, exit, inside, dwell or cross"));
    }

    /** Returns the event's name in lowercase, as users write it. */
    @Override
    public String toString() {
        return word;
    }
}
