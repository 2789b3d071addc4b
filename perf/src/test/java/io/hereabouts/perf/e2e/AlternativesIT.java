package io.hereabouts.perf.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.PostgisServer;
import io.hereabouts.perf.harness.Report;
import io.hereabouts.perf.harness.Result;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code perf alternatives} compares does the same work. */
class AlternativesIT {

    private static final int SEED = 17;

    @TempDir
    Path directory;

    @Test
    void shouldDoTheSameWorkAsEachAlternativeAndLeaveNothingInARunningStack() throws Exception {
        Result result;
        try (RunningStack stack = new RunningStack(directory)) {
            Set<String> topics = stack.topics();

            result = AlternativesBenchmark.run(
                    new AlternativesParameters(SEED, 3, 30, 100, 1, 1, 1, 20, 64, 1, 20_000),
                    stack.choice(),
                    (zones, others) -> ZoneQueries.fill(PostgisServer.of(null), zones, others),
                    System.out::println);

            assertThat(stack.deliveries()).isGreaterThan(100);
            assertThat(stack.entities()).isEmpty();
            assertThat(stack.topics()).isEqualTo(topics);
        }

        System.out.println(Report.text(result));
        assertThat(result.invariants())
                .allSatisfy(b -> assertThat(b.actual()).as(b.of()).isEqualTo(b.expected()))
                .contains(new Invariant("fan-out 1, 10 neighborhoods: deliveries", 2 * 20_000, 2 * 20_000))
                .contains(new Invariant(
                        "fan-out 1, 10 neighborhoods: right records by the table", 2 * 20_000, 2 * 20_000));
        assertThat(result.invariants())
                .filteredOn(invariant -> invariant.of().endsWith(": copies delivered"))
                .hasSize(4)
                .allSatisfy(invariant -> assertThat(invariant.expected()).isGreaterThan(100));
        // each publication is about one entity, in one zone of three
        assertThat(figure(result, "Hereabouts: copies sent to subscribers a publication"))
                .isEqualTo(1);
        // those that nobody waits for may come after the round
        assertThat(figure(result, "broadcast: copies sent to subscribers a publication"))
                .isBetween(2.9, 3.1);
    }

    private static double figure(Result result, String of) {
        return result.figures().stream()
                .filter(figure -> figure.of().equals(of))
                .findFirst()
                .orElseThrow()
                .median();
    }
}
