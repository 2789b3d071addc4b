package io.hereabouts.perf.harness;

/**
 * An upper limit for a figure.
 *
 * @param of the name of the figure
 * @param measured the median over the rounds
 */
public record Target(String of, String unit, double limit, double measured) {
    /** Returns the target that the median of this figure is at most {@code limit}. */
    public static Target atMost(double limit, Measurement figure) {
        return new Target(figure.of(), figure.unit(), limit, figure.median());
    }

    /** Returns whether the measured value is within the limit. NaN never meets a target. */
    public boolean met() {
        return measured <= limit;
    }
}
