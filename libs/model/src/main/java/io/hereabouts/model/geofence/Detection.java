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
 * @param maxSpeed the km/h above which a fix can be a stray fix; {@link #UNSET} for the default, and infinite for off
 */
public record Detection(Set<Event> events, double dwell, double hysteresis, double maxSpeed) {

    /** The hysteresis in meters for a subscription that does not set one. */
    public static final double DEFAULT_HYSTERESIS = 20;

    /** The value of {@link #maxSpeed} if {@code max-speed} is not given. */
    public static final double UNSET = 0;

    private static final String OFF = "off";
    private static final Pattern NUMBER = Pattern.compile("\\d{1,9}(\\.\\d{1,20})?");

    /** Thrown if the value of {@code detect} or of one of its parameters is invalid or missing. */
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

    /** Creates a detection with the default rule for stray fixes. */
    public Detection(Set<Event> events, double dwell, double hysteresis) {
        this(events, dwell, hysteresis, UNSET);
    }

    /**
     * Parses the values of the user properties {@code detect}, {@code dwell}, {@code hysteresis} and {@code max-speed}.
     *
     * @return empty if all four are absent
     * @throws InvalidDetectionException if a value is invalid or missing
     */
    public static Optional<Detection> parse(
            Optional<String> detect, Optional<String> dwell, Optional<String> hysteresis, Optional<String> maxSpeed) {
        if (detect.isEmpty()) {
            if (dwell.isPresent() || hysteresis.isPresent() || maxSpeed.isPresent()) {
                throw new InvalidDetectionException(
                        dwell.isPresent() ? "dwell" : hysteresis.isPresent() ? "hysteresis" : "max-speed",
                        "given without detect");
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
                hysteresis.map(text -> number("hysteresis", text, "meters")).orElse(DEFAULT_HYSTERESIS),
                maxSpeed.map(Detection::speed).orElse(UNSET)));
    }

    private static double speed(String text) {
        String word = text.strip();
        // YAML 1.1 reads an unquoted off as false.
        if (word.equals(OFF) || word.equals("false")) {
            return Double.POSITIVE_INFINITY;
        }
        if (!NUMBER.matcher(word).matches() || Double.parseDouble(word) < 1) {
            throw new InvalidDetectionException(
                    "max-speed", "is '" + text + "', expected km/h from 1 to 999999999, or " + OFF);
        }
        return Double.parseDouble(word);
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
        if (parts.length != 3 && parts.length != 4) {
            throw new IllegalArgumentException("'" + text + "' is not events, seconds and meters");
        }
        return new Detection(
                events(parts[0]),
                Double.parseDouble(parts[1]),
                Double.parseDouble(parts[2]),
                parts.length == 3 ? UNSET : speed(parts[3]));
    }

    /** Returns the {@link #dwell} time in milliseconds. */
    public long dwellMillis() {
        return Math.round(dwell * 1_000);
    }

    /**
     * Returns the events, the dwell time, the hysteresis and a given maximum speed as one text, such as
     * {@code exit,enter 0 20} or {@code exit 0 20 off}.
     */
    public String canonicalText() {
        return words() + " " + Decimals.format(dwell) + " " + Decimals.format(hysteresis)
                + maxSpeedText().map(text -> " " + text).orElse("");
    }

    /** Returns the value of {@code max-speed}; empty if it is not given. */
    public Optional<String> maxSpeedText() {
        return maxSpeed == UNSET
                ? Optional.empty()
                : Optional.of(Double.isInfinite(maxSpeed) ? OFF : Decimals.format(maxSpeed));
    }

    /** Returns the names of the events, separated by commas, such as {@code exit,enter}. */
    public String words() {
        return events.stream().map(Event::toString).collect(Collectors.joining(","));
    }
}
