package io.hereabouts.perf.harness;

/**
 * An upper limit that a correct run stays within on any machine, such as the growth of a heap in the soak run. If a
 * limit is exceeded, the exit code is 1.
 *
 * @param of the name of the figure
 */
public record Limit(String of, String unit, double max, double measured) {

    /** Returns whether the measured value is within the limit. NaN never meets a limit. */
    public boolean met() {
        return measured <= max;
    }
}
