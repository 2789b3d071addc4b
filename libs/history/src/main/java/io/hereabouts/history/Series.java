package io.hereabouts.history;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The values of a {@link Measure} over time. Immutable.
 *
 * @param steps the steps that have a value, the oldest first; their type depends on the kind
 * @param warning the reason why values are missing, if the payloads show a reason
 */
public record Series(SeriesKind kind, List<Step> steps, Optional<String> warning) {

    /** The summary of the step that begins at {@link #time}. */
    public sealed interface Step {
        Instant time();
    }

    /**
     * A step of samples. Only the mean is weighted.
     *
     * @param weight the sum of the weights, which is needed to combine the means of several steps
     */
    public record SampleStep(Instant time, long count, double mean, double min, double max, double sum, double weight)
            implements Step {}

    /**
     * A step of a level.
     *
     * @param seconds the time that had a value, added over all entities; it is the weight of the mean
     */
    public record LevelStep(Instant time, double mean, double min, double max, double seconds) implements Step {}

    public record CounterStep(Instant time, double increase) implements Step {}

    /** A step of a distance, which is in meters. */
    public record DistanceStep(Instant time, double distance) implements Step {}
}
