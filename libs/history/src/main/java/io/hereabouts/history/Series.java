package io.hereabouts.history;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The values of a {@link Measure} over time. Immutable.
 *
 * @param steps the steps that have a value, the oldest first
 * @param warning the reason why there are no steps, if the filter or the weight has omitted all values
 */
public record Series(List<Step> steps, Optional<String> warning) {

    /**
     * The values in the step that begins at {@code time}. Only the mean is weighted.
     *
     * @param weight the sum of the weights, which is needed to combine the means of several steps
     */
    public record Step(Instant time, long count, double mean, double min, double max, double sum, double weight) {}
}
