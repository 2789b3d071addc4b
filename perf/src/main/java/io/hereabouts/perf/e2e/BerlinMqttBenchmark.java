package io.hereabouts.perf.e2e;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.papers.BerlinOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e berlin}, which repeats the real-world experiment of the spaPS paper with real MQTT
 * connections. It always starts its own stack, because Berlin's entity ids could collide with those in a running stack.
 */
@Command(
        name = "berlin",
        description = {
            "Measures the Berlin experiment of spaPS from client to client.",
            "Detectors and roads publish at QoS 0, each on its own connection. First one subscriber holds all"
                    + " neighborhoods, and then each has its own. The baseline is a message with one match."
        },
        footer = "hereabouts perf e2e berlin --data data/berlin --rate 10000")
final class BerlinMqttBenchmark extends Benchmark {
    private static final int WINDOW = 10_000;
    private static final int PAYLOAD_BYTES = 100;

    /**
     * The interval at which due messages are written. At the paper's rate, each publisher then writes about four
     * messages at once.
     */
    private static final Duration TICK = Duration.ofMillis(50);

    @Mixin
    private BerlinOptions berlin;

    @Option(names = "--warm-up", description = "seconds at full speed before the first round")
    @Range(min = 0, max = 3_600)
    private int warmUp = 60;

    @Option(names = "--seconds", description = "duration of a round")
    @Range(max = 1_800)
    private int seconds = 10;

    @Option(names = "--rounds", description = "rounds at full speed of each load")
    @Range(max = 100)
    private int rounds = 3;

    /** One of the compared loads, with its rounds at full speed. */
    private record Candidate(String name, Load load, List<Round> rounds) {

        Measurement figure(String of, String unit, ToDoubleFunction<Round> value) {
            return Measurement.each(name + ": " + of, unit, rounds, value);
        }

        Measurement cpu() {
            return figure("CPU per publication", "µs", Round::cpuMicrosPerPublication);
        }
    }

    @Override
    @SuppressWarnings("try") // the entities only have to exist meanwhile
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        BerlinOptions.Workload workload = berlin.workload(seed, progress);
        result.note("at a fixed rate, the publishers write only every " + TICK.toMillis()
                + " ms, and the latency includes that wait");
        result.figure(Measurement.single("matches per publication", "neighborhoods", matches(workload)));
        String prefix = BenchmarkRunId.random().prefix();
        List<PhysicalEntity> city = workload.city();
        String ofLast =
                "{\"stages\": [{\"references\": [\"" + city.getLast().id() + "\"], \"categories\": [\"detector\"]}]}";
        int publishers = Math.min(TinyWorld.MAX_DETECTORS, workload.publishers().size());
        try (StackFixture stack = StackFixture.open(new StackOptions(), progress);
                TemporaryEntities world = TemporaryEntities.add(stack, prefix, city, ofLast);
                TinyWorld apart = TinyWorld.add(stack, prefix, publishers)) {
            try (Load oneMatch = Load.open(stack.edge(), withOneMatch(prefix + "/apart", apart));
                    Load oneSubscriber = Load.open(stack.edge(), plan(prefix + "/one", workload, 1))) {
                Candidate baseline = new Candidate("one match", oneMatch, new ArrayList<>());
                Candidate all = new Candidate("one subscriber", oneSubscriber, new ArrayList<>());
                takeTurns(List.of(baseline, all), warmUp, result);
                result.figure(Measurement.ratio("CPU, one subscriber ÷ one match", all.cpu(), baseline.cpu()));
            }
            // This load runs alone, because each neighborhood has only one subscription in the paper.
            int subscribers = workload.neighborhoods().size();
            try (Load many = Load.open(stack.edge(), plan(prefix + "/many", workload, subscribers))) {
                takeTurns(
                        List.of(new Candidate(subscribers + " subscribers", many, new ArrayList<>())),
                        warmUp / 4,
                        result);
            }
        }
    }

    private void takeTurns(List<Candidate> candidates, int warmUpSeconds, Result.Builder result)
            throws MeasurementException, InterruptedException {
        for (Candidate each : candidates) {
            progress.line("warm-up: " + each.name);
            each.load.atFullSpeed(WINDOW, Duration.ofSeconds(warmUpSeconds).dividedBy(candidates.size()));
        }
        for (int round = 1; round <= rounds; round++) {
            for (Candidate each : candidates) {
                progress.line(Progress.round(round, rounds) + ", " + each.name);
                each.rounds.add(each.load.atFullSpeed(WINDOW, Duration.ofSeconds(seconds)));
            }
        }
        for (Candidate each : candidates) {
            Measurement capacity = each.figure("full speed", "publications/s", Round::rate);
            result.figure(capacity)
                    .figure(each.figure("deliveries", "copies/s", Round::deliveryRate))
                    .figure(each.cpu());
            measureLatency(each, capacity.median(), result);
            each.load.invariants(each.name, result);
        }
    }

    /** Publishes at the paper's rate. If that rate would only fill the queues, publishes at half of the capacity. */
    private void measureLatency(Candidate candidate, double capacity, Result.Builder result)
            throws MeasurementException, InterruptedException {
        int rate = capacity >= berlin.rate() ? berlin.rate() : (int) Math.ceil(capacity / 2);
        String name = candidate.name + ", " + rate + "/s";
        progress.line(name);
        Round round = candidate.load.atRate(rate, Duration.ofSeconds(seconds), TICK);
        result.figure(Measurement.single(name + ": achieved", "publications/s", round.rate()))
                .figure(Measurement.single(name + ": p50", "ms", round.millis(50)))
                .figure(Measurement.single(name + ": p99", "ms", round.millis(99)));
    }

    /** Returns the baseline, whose entities are in one neighborhood, far from the city. */
    private static Load.Plan withOneMatch(String prefix, TinyWorld world) {
        return new Load.Plan(
                prefix,
                Load.Plan.publishersAbout(world.detectors()),
                Load.Subscriber.ofAll(1, Load.Subscription.toNeighborhood(prefix + "/#", world.descriptor())),
                /* qos= */ 0,
                PAYLOAD_BYTES);
    }

    /** Returns the mean number of neighborhoods that contain a publisher's entity. */
    private static double matches(BerlinOptions.Workload workload) {
        Set<EntityId> publishers = new HashSet<>(workload.publishers());
        long matches = workload.neighborhoods().stream()
                .flatMap(each -> each.entities().stream())
                .filter(publishers::contains)
                .count();
        return (double) matches / publishers.size();
    }

    /** Returns a plan in which the neighborhoods are divided among this many subscribers. */
    private static Load.Plan plan(String prefix, BerlinOptions.Workload workload, int subscribers) {
        return new Load.Plan(
                prefix,
                Load.Plan.publishersAbout(
                        workload.publishers().stream().map(EntityId::value).toList()),
                IntStream.range(0, subscribers)
                        .mapToObj(number -> subscriber(number, subscribers, prefix, workload))
                        .toList(),
                /* qos= */ 0,
                PAYLOAD_BYTES);
    }

    private static Load.Subscriber subscriber(
            int number, int subscribers, String prefix, BerlinOptions.Workload workload) {
        List<Load.Subscription> subscriptions = new ArrayList<>();
        Set<EntityId> entities = new HashSet<>();
        for (int n = number; n < workload.neighborhoods().size(); n += subscribers) {
            BerlinOptions.Neighborhood neighborhood = workload.neighborhoods().get(n);
            subscriptions.add(Load.Subscription.toNeighborhood(prefix + "/#", neighborhood.descriptor()));
            entities.addAll(neighborhood.entities());
        }
        BitSet wanted = new BitSet();
        for (int p = 0; p < workload.publishers().size(); p++) {
            wanted.set(p, entities.contains(workload.publishers().get(p)));
        }
        return new Load.Subscriber(subscriptions, wanted::get);
    }
}
