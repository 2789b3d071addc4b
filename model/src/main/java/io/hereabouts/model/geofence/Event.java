package io.hereabouts.model.geofence;

import java.util.Locale;
import java.util.stream.Stream;

/** What a moving thing does at a geofence, in Tile38's words. Those of one fix are reported in this order. */
public enum Event {
    /** The first fix outside by more than the hysteresis and than its own accuracy. */
    EXIT,
    /** A fix outside, as the one before was, with the line between them passing through. */
    CROSS,
    /** The first fix inside. */
    ENTER,
    /** Any fix inside. */
    INSIDE,
    /** The first fix that is long enough after the enter; once a visit. */
    DWELL;

    private final String word = name().toLowerCase(Locale.ROOT);

    /** @throws IllegalArgumentException if it is not the {@linkplain #toString word} of one */
    public static Event parse(String word) {
        return Stream.of(values())
                .filter(event -> event.word.equals(word))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "unknown event '" + word + "', expected enter, exit, inside, dwell or cross"));
    }

    /** In lower case. */
    @Override
    public String toString() {
        return word;
    }
}
