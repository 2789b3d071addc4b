package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.Benchmarks;
import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.Result;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs of {@code perf chaos}. {@code hereabouts.chaos.rate} says how many publications there are a second. */
@Tag("chaos")
class ChaosIT {

    private static final long SEED = Long.getLong("hereabouts.chaos.seed", 10);
    private static final int RATE = Integer.getInteger("hereabouts.chaos.rate", 40);
    private static final List<Fault> FAULTS =
            List.of(Fault.EDGE, Fault.ROUTER, Fault.RESOLVER, Fault.KAFKA, Fault.STALL, Fault.CUT);

    /**
     * With this seed everything that can be killed is killed once, a router stalls for longer than its session lasts,
     * and the clients of an edge are cut off.
     */
    @Test
    void shouldAccountForEveryCopyWhateverDies() throws Exception {
        Result result = Benchmarks.run(
                "chaos --minutes 3 --seed " + SEED + " --rate " + RATE,
                "--faults=" + FAULTS.stream().map(Fault::toString).collect(Collectors.joining(",")));

        assertNothingLost(result);
        assertThat(result.figures())
                .filteredOn(figure -> figure.of().endsWith("recovery time"))
                .as("each fault happened")
                .hasSameSizeAs(FAULTS);
    }

    @Test
    void shouldKeepEverySessionOverAThousandMovesAndFiveKills() throws Exception {
        Result result = Benchmarks.run("chaos --moves 1000 --seed " + SEED + " --rate " + RATE);

        assertNothingLost(result);
        assertThat(result.invariants()).contains(new Invariant("moves with Session Present 1", 1_000, 1_000));
        assertThat(result.figures())
                .filteredOn(figure -> figure.of().startsWith("move from a killed edge"))
                .singleElement()
                .satisfies(figure -> assertThat(figure.rounds()).hasSize(5 * 20));
    }

    @Test
    void shouldLoseNothingWhenEachOfThreeBrokersIsKilled() throws Exception {
        Result result = Benchmarks.run("chaos --brokers 3 --minutes 3 --seed " + SEED + " --rate " + RATE);

        assertNothingLost(result);
        assertThat(result.invariants()).contains(new Invariant("warnings of topics check", 0, 0));
        assertThat(String.join("\n", result.notes()))
                .contains("killed kafka-0", "killed kafka-1", "killed kafka-2", "the active controller");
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
