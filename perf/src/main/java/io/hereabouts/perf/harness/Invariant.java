package io.hereabouts.perf.harness;

/** A number that must be what it was expected to be, or the figures are worth nothing. */
public record Invariant(String of, long expected, long actual) {

    /** Whether it is. */
    public boolean holds() {
        return expected == actual;
    }
}
