package io.hereabouts.perf.e2e;

import static io.hereabouts.perf.e2e.LoadPacketWriter.userProperties;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.ops.Started;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e retained}. Each site has two retained messages: one with a location, which a subscription
 * finds with {@code AROUND}, and one with a geofence. The first sites are in one city, and the others all over the
 * globe. A move within the city therefore finds two messages, however many there are.
 */
@Command(
        name = "retained",
        description = {
            "Measures moves among many retained messages, and how they delay another client.",
            "The baselines are 100 retained messages, and no moves."
        },
        footer = "hereabouts perf e2e retained --messages 100000")
final class RetainedBenchmark extends Benchmark {

    private static final int CITY_SITES = 50;
    private static final int NEAR_METRES = 500;
    private static final int BYSTANDER_RATE = 500;
    private static final String P99 = "bystander's p99, ";

    @Option(names = "--messages", description = "retained messages")
    @Range(min = 4 * CITY_SITES, max = 100_000)
    private int messages = 100_000;

    @Option(names = "--seconds", description = "duration of a round")
    @Range(max = 3_600)
    private int seconds = 2;

    @Option(names = "--rounds", description = "rounds of each candidate, after two rounds of warm-up")
    @Range(max = 100)
    private int rounds = 4;

    private long refused;
    private final List<Round> bystanderRounds = new ArrayList<>();

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        Random random = new Random(seed);
        List<Location> sites = IntStream.range(0, messages / 2)
                .mapToObj(site -> site < CITY_SITES
                        ? new Location(13.3 + 0.02 * (site % 10), 52.45 + 0.02 * Math.floorDiv(site, 10))
                        : new Location(random.nextDouble(-180, 180), random.nextDouble(-70, 70)))
                .toList();
        List<Location> city = sites.subList(0, CITY_SITES);
        List<Location> globe = sites.subList(CITY_SITES, 2 * CITY_SITES);
        try (Started started = new Started()) {
            MeasuredBroker few = startWith(city, started);
            MeasuredBroker many = startWith(sites, started);
            Mover amongFew = started.add(mover("move among 100", few, city, city, NEAR_METRES));
            Mover amongMany = started.add(mover("move among " + messages, many, sites, city, NEAR_METRES));
            Mover near = started.add(mover("jump with 500 m", many, sites, globe, NEAR_METRES));
            Mover far = started.add(mover("jump with 5000 km", many, sites, globe, 5_000_000));
            Load bystander = started.add(Load.open(many, Load.Plan.toOne(1, 1, 1, 100)));
            List<Map<String, Double>> all = new ArrayList<>();
            for (int round = -1; round <= rounds; round++) {
                progress.line(round < 1 ? "warm-up" : Progress.round(round, rounds));
                all.add(round(List.of(amongFew, amongMany), List.of(near, far), bystander));
            }
            Function<String, Measurement> figure = name ->
                    Measurement.each(name, "ms", all.subList(2, all.size()), round -> round.getOrDefault(name, 0.0));
            all.get(0).keySet().forEach(name -> result.figure(figure.apply(name)));
            result.figure(Measurement.ratio(
                    amongMany.name + " ÷ among 100", figure.apply(amongMany.name), figure.apply(amongFew.name)));
            for (Mover jumper : List.of(near, far)) {
                String name = P99 + jumper.name;
                result.figure(Measurement.ratio(name + " ÷ none", figure.apply(name), figure.apply(P99 + "no jumps")));
            }
            for (Mover mover : List.of(amongFew, amongMany, near, far)) {
                mover.invariants(result);
            }
            bystander.invariants("bystander", bystanderRounds, result);
            result.invariant("refused messages", 0, refused);
        } catch (IOException | ExecutionException e) {
            throw new MeasurementException("cannot publish or move", e);
        }
    }

    private MeasuredBroker startWith(List<Location> sites, Started started)
            throws IOException, MeasurementException, InterruptedException {
        MeasuredBroker edge = started.add(StackFixture.open(StackOptions.of(Map.of()), progress))
                .edge();
        progress.line("retaining " + 2 * sites.size() + " messages");
        refused += Mover.retain(
                edge,
                2 * sites.size(),
                i -> (i % 2 == 0 ? "located/" : "fenced/") + i,
                i -> i % 2 == 0
                        ? userProperties("location", sites.get(i / 2).toString())
                        : userProperties(
                                "location", sites.get(i / 2).toString(), "geofence", "AROUND (" + NEAR_METRES + ")"));
        return edge;
    }

    /** Returns the figures of one round by name, in milliseconds. */
    private Map<String, Double> round(List<Mover> inCity, List<Mover> jumpers, Load bystander)
            throws IOException, ExecutionException, MeasurementException, InterruptedException {
        Map<String, Double> millis = new LinkedHashMap<>();
        for (Mover mover : inCity) {
            millis.put(mover.name, mover.millisPerMove(seconds));
        }
        millis.put(P99 + "no jumps", p99(bystander));
        for (Mover jumper : jumpers) {
            var jumping = new FutureTask<>(() -> jumper.millisPerMove(seconds));
            new Thread(jumping, "perf-jumper").start();
            millis.put(P99 + jumper.name, p99(bystander));
            millis.put(jumper.name, jumping.get());
        }
        return millis;
    }

    private double p99(Load bystander) throws MeasurementException, InterruptedException {
        Round round = bystander.atRate(BYSTANDER_RATE, Duration.ofSeconds(seconds));
        bystanderRounds.add(round);
        return round.millis(99);
    }

    /** Connects a client that subscribes to the messages that are located within some meters, and to all others. */
    private Mover mover(String name, MeasuredBroker edge, List<Location> sites, List<Location> route, int metres)
            throws IOException, InterruptedException {
        Mover mover = new Mover(
                name,
                edge,
                route,
                Stream.of(metres, NEAR_METRES)
                        .flatMap(radius -> sites.stream().map(site -> new Circle(site, radius)))
                        .toList());
        mover.subscribe("located/#", "geofence", "AROUND (" + metres + ")");
        mover.subscribe("fenced/#");
        return mover;
    }
}
