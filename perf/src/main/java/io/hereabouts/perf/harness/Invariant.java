package io.hereabouts.perf.harness;

/**
 * A correctness check of a benchmark run: a count that must equal its expected value, such as the number of delivered
 * copies. If an invariant is violated, the run's figures are void and the exit code is 1.
 *
 * @param of the name of the count
 */
public record Invariant(String of, long expected, long actual) {

    public boolean holds() {
        return expected == actual;
    }
}
