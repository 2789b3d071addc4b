package io.hereabouts.perf.harness;

/** Receives progress messages, one line each, on the thread that measures. */
@FunctionalInterface
public interface Progress {
    void line(String text);

    /** The name of a round; round 0 is the warm-up. */
    static String round(int round, int rounds) {
        return round == 0 ? "warm-up" : "round " + round + " of " + rounds;
    }
}
