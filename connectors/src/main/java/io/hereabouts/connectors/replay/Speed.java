package io.hereabouts.connectors.replay;

import io.hereabouts.model.text.Decimals;

/**
 * The speed of a replay, as the ratio of event time to real time. At speed 3600, an hour of events is sent in one
 * second. Immutable.
 *
 * @param factor a positive number; infinite for {@link #MAX}
 */
public record Speed(double factor) {

    /** The speed at which a replay never waits between events. */
    public static final Speed MAX = new Speed(Double.POSITIVE_INFINITY);

    public Speed {
        if (!(factor > 0)) {
            throw new IllegalArgumentException("speed is " + factor + ", expected 'max' or a number above 0");
        }
    }

    /**
     * Parses {@code max}, or a positive factor such as {@code 1}, {@code 3600} or {@code 0.5}.
     *
     * @throws IllegalArgumentException if the text is anything else
     */
    public static Speed parse(String text) {
        if (text.equalsIgnoreCase("max")) {
            return MAX;
        }
        try {
            double factor = Decimals.parse(text);
            if (factor > 0 && Double.isFinite(factor)) {
                return new Speed(factor);
            }
        } catch (NumberFormatException e) {
            // The exception below also reports a text that is not a number.
        }
        throw new IllegalArgumentException("speed is '" + text + "', expected 'max' or a number above 0");
    }

    /** Returns whether this is {@link #MAX}, so that the replay never waits. */
    public boolean isMax() {
        return Double.isInfinite(factor);
    }

    @Override
    public String toString() {
        return isMax() ? "max" : String.valueOf(factor);
    }
}
