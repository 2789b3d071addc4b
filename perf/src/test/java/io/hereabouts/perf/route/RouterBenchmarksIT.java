package io.hereabouts.perf.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.Balance;
import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.Report;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.route.index.IndexBenchmark;
import io.hereabouts.perf.route.index.IndexParameters;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Each measurement of a router for real, at a scale where its time says nothing: what counts are its books. */
class RouterBenchmarksIT {

    private static final int SEED = 17;

    /** With one edge it is routed in perf smoke. */
    @Test
    void shouldRouteEachPublicationToEachEdgeOnce() throws Exception {
        Result result = RouteBenchmark.run(
                new RouteParameters(SEED, 40_000, 2, 3, 64, 100, 20, List.of(0, 10)),
                Optional.empty(),
                System.out::println);

        Balance.assertBalanced(result);
        assertThat(result.invariants())
                .contains(new Invariant("fan-out 0: deliveries", 0, 0))
                .contains(new Invariant("fan-out 10: deliveries", 3 * 8_000 * 10, 3 * 8_000 * 10));
    }

    @Test
    void shouldStartOnWrittenFiltersAndDeliverWhatIsOffered() throws Exception {
        Result result = SustainBenchmark.run(
                new SustainParameters(SEED, 50, 10, 200, 1_000, 5, 1, 3, 64), Optional.empty(), System.out::println);

        System.out.println(Report.text(result));
        assertThat(result.invariants()).hasSize(2).allSatisfy(invariant -> assertThat(invariant.actual())
                .as(invariant.of())
                .isEqualTo(invariant.expected())
                .isGreaterThan(5_000));
        assertThat(result.targets()).hasSize(3);
    }

    @Test
    void shouldFindTheSameInTheIndexTheMapAndBothStores() throws Exception {
        Result result = IndexBenchmark.run(
                new IndexParameters(SEED, 20_000, List.of(10), List.of(), 1, 256, true), System.out::println);

        System.out.println(Report.text(result));
        // the fifth is the index again, asked for entities that are in no neighborhood
        assertThat(result.invariants()).hasSize(5).allSatisfy(invariant -> assertThat(invariant.actual())
                .as(invariant.of())
                .isEqualTo(invariant.expected())
                .isPositive());
    }

    @Test
    void shouldGrowWithoutLosingAnything() throws Exception {
        Result result = ScaleBenchmark.run(
                new ScaleParameters(SEED, List.of(1, 3), List.of(2), List.of(20), 2, 20_000, 1, 2_000, 64, 2_000, 2),
                Optional.empty(),
                System.out::println);

        System.out.println(Report.text(result));
        assertThat(result.invariants())
                .contains(new Invariant("edges 2: deliveries", 2 * 2 * 20_000, 2 * 2 * 20_000))
                .allSatisfy(b -> assertThat(b.actual()).as(b.of()).isEqualTo(b.expected()));
        assertThat(result.graphs()).hasSize(3);
        assertThat(result.figures())
                .filteredOn(figure -> figure.of().equals("instances 2: largest share ÷ an even one"))
                .singleElement()
                .satisfies(figure -> assertThat(figure.median()).isBetween(1.0, 1.5));
    }
}
