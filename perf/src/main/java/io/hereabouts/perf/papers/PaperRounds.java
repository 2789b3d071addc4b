package io.hereabouts.perf.papers;

import io.hereabouts.perf.harness.Progress;

/**
 * The rounds in which each point of an experiment is measured.
 *
 * @param rounds after the warm-up
 * @param millis of one mode in a round
 */
record PaperRounds(long seed, int rounds, int millis) {
    /** The name of a round in a line of progress; round 0 is the warm-up. */
    String round(PaperExperiment experiment, int round) {
        return experiment.id() + ": " + Progress.round(round, rounds);
    }
}
