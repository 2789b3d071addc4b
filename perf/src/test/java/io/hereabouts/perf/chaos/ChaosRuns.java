package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.Benchmarks;
import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.Result;

/** Runs {@code perf chaos}. Each run takes minutes and has its own test class, so that each reports its result. */
final class ChaosRuns {

    private static final long SEED = Long.getLong("hereabouts.chaos.seed", 10);
    private static final int RATE = Integer.getInteger("hereabouts.chaos.rate", 40);

    private ChaosRuns() {}

    /** Runs a command, and asserts that each guarantee was exercised and held. */
    static Result runWithoutLoss(String command, String... more) throws Exception {
        Result result = Benchmarks.run(command + " --seed " + SEED + " --rate " + RATE, more);
        assertThat(result.notes())
                .filteredOn(note -> note.startsWith("VIOLATION"))
                .isEmpty();
        assertNothingLost(result);
        assertThat(result.figures())
                .filteredOn(figure -> figure.of().matches("QoS ., plain messages delivered|presence, .*"))
                .hasSize(5)
                .allSatisfy(
                        figure -> assertThat(figure.median()).as(figure.of()).isPositive());
        return result;
    }

    private static void assertNothingLost(Result result) {
        assertThat(result.invariants())
                .allSatisfy(invariant -> assertThat(invariant).matches(Invariant::holds));
        assertThat(result.invariants())
                .filteredOn(invariant -> invariant.of().endsWith("delivered + dropped"))
                .hasSize(3)
                .allSatisfy(invariant -> assertThat(invariant.expected()).isPositive());
        assertThat(result.figures())
                .as("nobody was too slow")
                .noneMatch(figure ->
                        figure.of().startsWith("QoS 1, dropped") || figure.of().startsWith("QoS 2, dropped"));
    }
}
