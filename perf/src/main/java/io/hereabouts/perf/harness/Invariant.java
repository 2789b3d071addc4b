package io.hereabouts.perf.harness;

/** A count that must equal its expected value; otherwise the figures are void. */
public record Invariant(String of, long expected, long actual) {

    /** Whether it is. */
    public boolean holds() {
        return expected == actual;
    }
}
