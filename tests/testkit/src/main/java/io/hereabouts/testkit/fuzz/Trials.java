package io.hereabouts.testkit.fuzz;

/** Adapts the length of a randomized test to the tier of the build. Stateless. */
public final class Trials {

    private Trials() {}

    /**
     * Multiplies a number of seeds, steps or inputs by the system property {@code hereabouts.test.scale}. That factor
     * is 1 by default, and 4 in {@code ./verify full}.
     */
    public static int scaled(int count) {
        return count * Integer.getInteger("hereabouts.test.scale", 1);
    }
}
