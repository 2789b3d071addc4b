package io.hereabouts.model.geofence;

import io.hereabouts.model.text.Decimals;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The geofence events that a subscription asks for, and their parameters. Immutable.
 *
 * @param events at least one event
 * @param dwell the seconds from the enter event to the dwell event, by the times of the fixes; 0 if {@code events} does
 *     not contain the dwell event
 * @param hysteresis the meters by which a fix must be outside the geofence to cause an exit event
 */
public record Detection(Set<Event> events, double dwell, double hysteresis) {

    /** The hysteresis in meters for a subscription that does not set one. */
    public static final double DEFAULT_HYSTERESIS = 20;

    private static final Pattern NUMBER = Pattern.compile("\\d{1,9}(\\.\\d{1,20})?");

    /** Thrown if the value of {@code detect}, {@code dwell} or {@code hysteresis} is invalid or missing. */
    public static final class InvalidDetectionException extends IllegalArgumentException {
        public final String property;
        public final String problem;

        InvalidDetectionException(String property, String problem) {
            super(property + ": " + problem);
            this.property = property;
            this.problem = problem;
        }
    }

    public Detection {
        events = Collections.unmodifiableSet(EnumSet.copyOf(events));
    }

    /**
     * Parses the values of the user properties {@code detect}, {@code dwell} and {@code hysteresis}.
     *
     * @return empty if all three are absent
     * @throws InvalidDetectionException if a value is invalid or missing
     */
    public static Optional<Detection> parse(
            Optional<String> detect, Optional<String> dwell, Optional<String> hysteresis) {
        if (detect.isEmpty()) {
            if (dwell.isPresent() || hysteresis.isPresent()) {
                throw new InvalidDetectionException(dwell.isPresent() ? "dwell" : "hysteresis", "given without detect");
            }
            return Optional.empty();
        }
        Set<Event> events = events(detect.get());
        if (events.contains(Event.DWELL) != dwell.isPresent()) {
            throw new InvalidDetectionException(
                    "dwell",
                    dwell.isPresent()
                            ? "given, but detect does not list the event dwell"
                            : "is missing, expected the seconds after which the event dwell is sent");
        }
        return Optional.of(new Detection(
                events,
                dwell.map(text -> number("dwell", text, "seconds")).orElse(0.0),
                hysteresis.map(text -> number("hysteresis", text, "meters")).orElse(DEFAULT_HYSTERESIS)));
    }

    private static Set<Event> events(String words) {
        try {
            return Stream.of(words.split(",", -1))
                    .map(String::strip)
                    .map(Event::parse)
                    .collect(Collectors.toSet());
        } catch (IllegalArgumentException e) {
            throw new InvalidDetectionException("detect", String.valueOf(e.getMessage()));
        }
    }

    private static double number(String name, String text, String unit) {
        if (!NUMBER.matcher(text.strip()).matches()) {
            throw new InvalidDetectionException(name, "is '" + text + "', expected " + unit + " from 0 to 999999999");
        }
        return Double.parseDouble(text);
    }

    /**
     * Parses a text that {@link #canonicalText} has returned.
     *
     * @throws IllegalArgumentException if the text does not have that format
     */
    public static Detection ofCanonical(String text) {
        String[] parts = text.split(" ", -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException("'" + text + "' is not events, seconds and meters");
        }
        return new Detection(events(parts[0]), Double.parseDouble(parts[1]), Double.parseDouble(parts[2]));
    }

    /** Returns the {@link #dwell} time in milliseconds. */
    public long dwellMillis() {
        return Math.round(dwell * 1_000);
    }

    /** Returns the events, the dwell time and the hysteresis as one text, such as {@code exit,enter 0 20}. */
    public String canonicalText() {
        return words() + " " + Decimals.format(dwell) + " " + Decimals.format(hysteresis);
    }

    /** Returns the names of the events, separated by commas, such as {@code exit,enter}. */
    public String words() {
        return events.stream().map(Event::toString).collect(Collectors.joining(","));
    }
}
