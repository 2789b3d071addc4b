package io.hereabouts.perf.harness;

import org.jspecify.annotations.Nullable;

/**
 * A figure that should not grow: {@code perf compare} reports it if it does.
 *
 * @param of the figure
 * @param limit the largest acceptable value; null if the figure is only compared with earlier results
 * @param measured the median over the rounds
 */
public record Target(String of, String unit, @Nullable Double limit, double measured) {
    /** A limit for the median of this figure. */
    public static Target atMost(double limit, Measurement figure) {
        return new Target(figure.of(), figure.unit(), limit, figure.median());
    }

    /** The median of this figure, without a limit. */
    public static Target tracked(Measurement figure) {
        return new Target(figure.of(), figure.unit(), null, figure.median());
    }

    /** Whether the measured value is acceptable. NaN never is. */
    public boolean met() {
        return measured <= (limit == null ? Double.POSITIVE_INFINITY : limit);
    }
}
