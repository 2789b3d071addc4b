package io.hereabouts.perf.mobility;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Graph;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.mobility.Simulation.Outcome;
import io.hereabouts.perf.mobility.Simulation.Routing;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.LongStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code perf papers mobility}, which simulates the scenarios of the MFT-PubSub paper with the two overlay
 * protocols of field edges and with AODV. The published values depend on details that the paper omits, so they are only
 * printed for comparison, and the simulation is not tuned to match them.
 */
@Command(
        name = "mobility",
        description = {
            "Simulates moving brokers, as the MFT-PubSub paper does.",
            "Brokers and clients communicate by radio. The benchmark compares the field edge protocols"
                    + " replicate and mft with AODV and with the published values."
        },
        footer = "hereabouts perf papers mobility --seeds 1")
public final class MobilityBenchmark extends Benchmark {
    private static final int SPEED = 8;
    private static final int SWEPT_BROKERS = 16;
    private static final List<Integer> SPEEDS = List.of(2, 4, 6, 8, 10);
    private static final List<Double> PUBLISHED_BY_SPEED = List.of(.378, .434, .477, .455, .426);

    /**
     * The definition of one reported figure.
     *
     * @param published the paper's values for each number of brokers in {@link Setup#BROKERS}, from the authors' raw
     *     data
     */
    private record Figure(
            String name, String unit, ToDoubleFunction<Outcome> value, Map<Routing, List<Double>> published) {}

    private static final Figure RATE = new Figure(
            "delivered ÷ published",
            "×",
            Outcome::absolute,
            Map.of(
                    Routing.MFT,
                    List.of(.980, .894, .743, .455, .180),
                    Routing.AODV,
                    List.of(.993, .847, .635, .340, .258)));
    private static final List<Figure> FIGURES = List.of(
            RATE,
            new Figure(
                    "delivered, paper's denominator",
                    "×",
                    Outcome::asInPaper,
                    Map.of(Routing.MFT, List.of(1.0, .999, .955, .877, .630))),
            new Figure("delivered within 10 s", "×", Outcome::soon, Map.of()),
            new Figure(
                    "median delay",
                    "s",
                    Outcome::medianDelay,
                    Map.of(
                            Routing.MFT,
                            List.of(.015, .032, .070, 1.33, 3.25),
                            Routing.AODV,
                            List.of(.002, .099, .069, 5.4, 7.3))),
            new Figure(
                    "frames a node",
                    "frames",
                    Outcome::framesPerNode,
                    Map.of(
                            Routing.MFT,
                            List.of(1373., 1397., 1451., 1315., 1145.),
                            Routing.AODV,
                            List.of(861., 27501., 23288., 19661., 13466.))),
            new Figure("frames a delivery", "frames", Outcome::framesPerDelivery, Map.of()),
            new Figure("bytes a delivery", "B", Outcome::bytesPerDelivery, Map.of()));

    @Option(
            names = "--brokers",
            split = ",",
            description = "the configurations; with 16 also all speeds, and a tenth of the traffic")
    @Range(min = 2, max = 32)
    private List<Integer> brokers = new ArrayList<>(Setup.BROKERS);

    @Option(names = "--seeds", description = "runs of each scenario, with different seeds")
    @Range(max = 100)
    private int seeds = 10;

    @Option(
            names = "--filters",
            description = "instead compares mft's topic filters and content filters, with 16 brokers")
    private boolean filters;

    private int outsideFilter;

    @Override
    protected Map<String, String> parameters() {
        if (!Setup.BROKERS.containsAll(brokers)) {
            throw new IllegalArgumentException(
                    "--brokers is " + commaSeparated(brokers) + ", expected some of " + commaSeparated(Setup.BROKERS));
        }
        return filters ? Map.of("brokers", String.valueOf(SWEPT_BROKERS)) : Map.of();
    }

    @Override
    protected void measure(Result.Builder result) throws InterruptedException {
        if (filters) {
            compareFilters(result);
        } else {
            compareProtocols(result);
        }
        result.invariant("deliveries outside a filter", 0, outsideFilter);
    }

    private void compareProtocols(Result.Builder result) throws InterruptedException {
        List<Integer> sizes = brokers.stream().sorted().distinct().toList();
        Map<Routing, List<Double>> rates = new EnumMap<>(Routing.class);
        for (int size : sizes) {
            Map<Routing, List<Outcome>> outcomes = reportSize(result, "C" + size, new Setup(size, SPEED, 2));
            reportSize(result, "C" + size + " without retries", new Setup(size, SPEED, 2, /* byContent= */ false, 1));
            outcomes.forEach((routing, runs) -> rates.computeIfAbsent(routing, none -> new ArrayList<>())
                    .add(Measurement.each("", "", runs, RATE.value).median()));
        }
        if (sizes.contains(SWEPT_BROKERS)) {
            for (int speed : SPEEDS) {
                report(
                        result,
                        "C16 at " + speed + " m/s",
                        RATE,
                        simulate(new Setup(SWEPT_BROKERS, speed, 2)),
                        routing -> Optional.of(PUBLISHED_BY_SPEED.get(SPEEDS.indexOf(speed)))
                                .filter(value -> routing == Routing.MFT));
            }
            Map<Routing, List<Outcome>> tenth = simulate(new Setup(SWEPT_BROKERS, SPEED, 20));
            FIGURES.forEach(
                    figure -> report(result, "C16, a tenth wanted", figure, tenth, routing -> Optional.empty()));
        }
        List<Double> x = sizes.stream().map(Integer::doubleValue).toList();
        result.graph(new Graph(
                        "rate",
                        "Delivery rate at 8 m/s",
                        "brokers",
                        RATE.name,
                        false,
                        false,
                        rates.entrySet().stream()
                                .map(each -> new Graph.Line(name(each.getKey()), x, each.getValue()))
                                .toList()))
                .note("at 8 m/s unless a speed is named; 700 s, of which the last 200 are silent;"
                        + " published values are means")
                .note("frames include acknowledgements and up to three retries; the paper's radio has neither")
                .note("Cn has n brokers, n subscribers and 2 publishers")
                .note("subscribers take part in the protocol: for mft they count their messages,"
                        + " for replicate they keep their cursor");
    }

    private Map<Routing, List<Outcome>> reportSize(Result.Builder result, String scenario, Setup setup)
            throws InterruptedException {
        Map<Routing, List<Outcome>> outcomes = simulate(setup);
        for (Figure figure : FIGURES) {
            report(
                    result,
                    scenario,
                    figure,
                    outcomes,
                    routing -> Optional.ofNullable(figure.published.get(routing))
                            .map(values -> values.get(Setup.BROKERS.indexOf(setup.brokers()))));
        }
        if (setup.brokers() == SWEPT_BROKERS) {
            outcomes.forEach((routing, runs) -> runs.stream()
                    .flatMap(run -> run.framesByKind().keySet().stream())
                    .sorted()
                    .distinct()
                    .forEach(kind -> result.figure(Measurement.each(
                            scenario + ", frames a node: " + name(routing) + ", " + kind,
                            "frames",
                            runs,
                            run -> run.framesByKind().getOrDefault(kind, 0.0)))));
        }
        return outcomes;
    }

    /** Reports how many bytes {@code mft} saves if subscribers select a tenth by content, and if they do by topic. */
    private void compareFilters(Result.Builder result) throws InterruptedException {
        Measurement all = radioBytes(result, "everything", new Setup(SWEPT_BROKERS, SPEED, 2));
        Measurement byTopic = radioBytes(result, "a tenth by topic", new Setup(SWEPT_BROKERS, SPEED, 20));
        Measurement byContent = radioBytes(
                result, "a tenth by content", new Setup(SWEPT_BROKERS, SPEED, 20, /* byContent= */ true, Setup.TRIES));
        result.figure(Measurement.ratio("radio bytes, a tenth by topic ÷ everything", byTopic, all))
                .figure(Measurement.ratio("radio bytes, a tenth by content ÷ everything", byContent, all))
                .note("mft with 16 brokers at 8 m/s; the bytes include heartbeats, filters and retransmissions");
    }

    /** Simulates and reports a scenario with {@code mft}, and returns the bytes on the radio channel. */
    private Measurement radioBytes(Result.Builder result, String wanted, Setup setup) throws InterruptedException {
        List<Outcome> runs = simulate(setup, Routing.MFT);
        Measurement bytes = Measurement.each(wanted + ", radio bytes", "B", runs, Outcome::bytes);
        result.figure(Measurement.each(wanted + ", " + RATE.name, RATE.unit, runs, RATE.value))
                .figure(bytes);
        return bytes;
    }

    private Map<Routing, List<Outcome>> simulate(Setup setup) throws InterruptedException {
        Map<Routing, List<Outcome>> outcomes = new EnumMap<>(Routing.class);
        for (Routing routing : Routing.values()) {
            outcomes.put(routing, simulate(setup, routing));
        }
        return outcomes;
    }

    private List<Outcome> simulate(Setup setup, Routing routing) throws InterruptedException {
        Interrupts.check();
        progress.line("C" + setup.brokers() + " at " + setup.speed() + " m/s, " + setup.topics() + " topics"
                + (setup.byContent() ? " by content: " : ": ") + name(routing));
        List<Outcome> runs = LongStream.range(0, seeds)
                .parallel()
                .mapToObj(run -> Simulation.run(setup, routing, seed + run))
                .toList();
        outsideFilter += runs.stream().mapToInt(Outcome::outsideFilter).sum();
        return runs;
    }

    private static void report(
            Result.Builder result,
            String scenario,
            Figure figure,
            Map<Routing, List<Outcome>> outcomes,
            Function<Routing, Optional<Double>> published) {
        outcomes.forEach((routing, runs) -> {
            String of = scenario + ", " + figure.name + ": " + name(routing);
            result.figure(Measurement.each(of, figure.unit, runs, figure.value));
            published
                    .apply(routing)
                    .ifPresent(value -> result.figure(Measurement.single(of + ", as published", figure.unit, value)));
        });
    }

    private static String name(Routing routing) {
        return routing == Routing.AODV ? routing.name() : routing.name().toLowerCase(Locale.ROOT);
    }
}
