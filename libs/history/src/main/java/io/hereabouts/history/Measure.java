package io.hereabouts.history;

import io.hereabouts.schemas.expression.ContentFilter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The values that a series summarizes. A field is a name such as {@code speed}, a path such as {@code engine.rpm}, or
 * {@code .} for the whole payload. A boolean counts as 0 or 1. Immutable.
 *
 * @param field the field that contains the value; a distance ignores it
 * @param kind null chooses samples, or a level if only the results of aggregates have the field
 * @param maxAge how long a level holds, and how far outside the range the nearest readings of a counter or a distance
 *     are searched at least; null chooses the default of the kind
 * @param filter a condition that a message must satisfy; the filter sees no user properties, which are not recorded
 * @param weight the field that weights the mean of samples, or null for the weight 1. A message without a positive
 *     weight is omitted altogether, because the speed of zero vehicles is not a minimum either.
 */
public record Measure(
        String field,
        @Nullable SeriesKind kind,
        @Nullable Duration maxAge,
        @Nullable ContentFilter filter,
        @Nullable String weight) {

    /** Returns the measure that takes every value of a field, with equal weights. */
    public static Measure of(String field) {
        return new Measure(field, null, null, null, null);
    }

    /** Returns the times whose messages can decide the steps of a range. */
    public TimeRange reach(TimeRange range) {
        if (kind == SeriesKind.SAMPLE || kind == SeriesKind.COUNTER) {
            return kind == SeriesKind.SAMPLE ? range : TimeRange.ALL;
        }
        Duration age = maxAge == null ? (kind == null ? SeriesKind.LEVEL : kind).defaultMaxAge() : maxAge;
        return new TimeRange(range.from().minus(age), range.to().plus(age));
    }
}
