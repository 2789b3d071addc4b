package io.hereabouts.perf.papers;

import io.hereabouts.perf.harness.Measurement;
import java.util.List;

/**
 * Both modes at one point.
 *
 * @param checks answers that were compared
 * @param right those that were as they must be
 */
record PaperPoint(double x, Mode memory, Mode database, long checks, long right) {

    /**
     * One of them, with a value for each round.
     *
     * @param due lookups per second; 0 where nothing is due at a time
     * @param perSecond lookups that were made; empty where none was due
     */
    record Mode(List<Double> micros, int due, List<Double> perSecond) {

        static Mode of(List<Double> micros) {
            return new Mode(micros, 0, List.of());
        }

        static Mode of(int due, List<PacedLookups.Pace> rounds) {
            return new Mode(
                    rounds.stream().map(PacedLookups.Pace::micros).toList(),
                    due,
                    rounds.stream().map(PacedLookups.Pace::perSecond).toList());
        }

        /** Whether it made fewer lookups than were due. */
        boolean isSaturated() {
            return due > 0 && new Measurement("", "", perSecond).median() < due * (1 - PacedLookups.MAX_SKIPPED);
        }
    }
}
