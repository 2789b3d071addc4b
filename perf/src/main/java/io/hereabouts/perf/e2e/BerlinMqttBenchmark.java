package io.hereabouts.perf.e2e;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.papers.BerlinOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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
            "Measures the delivery lag with real data of Berlin.",
            "Detectors and roads publish at a fixed rate at QoS 0. Each publisher has its own connection."
        },
        footer = "hereabouts perf e2e berlin --data data/berlin --rate 10000")
final class BerlinMqttBenchmark extends Benchmark {
    private static final int WARM_UP_WINDOW = 4_000;
    private static final int PAYLOAD_BYTES = 100;

    /**
     * The interval at which due messages are written. At the paper's rate, each publisher then writes about four
     * messages at once.
     */
    private static final Duration TICK = Duration.ofMillis(50);

    @Mixin
    private BerlinOptions berlin;

    @Option(names = "--subscribers", description = "clients among which the neighborhoods are divided")
    @Range(max = 100_000)
    private int subscribers = 1;

    @Option(names = "--warm-up", description = "seconds at full speed before the measurement")
    @Range(min = 0, max = 3_600)
    private int warmUp = 120;

    @Option(names = "--seconds", description = "duration of the measurement")
    @Range(max = 1_800)
    private int seconds = 300;

    @Override
    @SuppressWarnings("try") // the entities only have to exist meanwhile
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        BenchmarkRunId run = BenchmarkRunId.random();
        BerlinOptions.Workload workload = berlin.workload(seed, progress);
        List<PhysicalEntity> city = workload.city();
        String ofLast = "{\"stages\": [{\"references\": [\""
                + city.get(city.size() - 1).id() + "\"], \"categories\": [\"detector\"]}]}";
        try (StackFixture fixture = StackFixture.open(new StackOptions(), progress);
                TemporaryEntities world = TemporaryEntities.add(fixture, run.prefix(), city, ofLast);
                Load load = Load.open(fixture.edge(), plan(run, workload))) {
            List<Round> rounds = new ArrayList<>();
            progress.line("warm-up: " + warmUp + " s");
            rounds.add(load.atFullSpeed(WARM_UP_WINDOW, Duration.ofSeconds(warmUp)));
            progress.line(berlin.rate() + " publications per second: " + seconds + " s");
            Duration stackBefore = fixture.edge().cpuTime().get().orElseThrow();
            Duration generatorBefore = generatorCpu();
            Round round = load.atRateInTicks(berlin.rate(), Duration.ofSeconds(seconds), TICK);
            Duration stack = fixture.edge().cpuTime().get().orElseThrow().minus(stackBefore);
            Duration generator = generatorCpu().minus(generatorBefore);
            rounds.add(round);
            load.invariants("stack", rounds, result);
            // The run is a single round at a fixed rate, so a lag that keeps growing shows in the 99th percentile.
            Measurement p99 = Measurement.single("p99", "ms", round.millis(99));
            result.figure(Measurement.single("achieved rate", "publications/s", round.rate()))
                    .figure(Measurement.single(
                            "copies per publication", "copies", (double) round.expected() / round.published()))
                    .figure(Measurement.single("matches per publication", "neighborhoods", matches(workload)))
                    .figure(cpuPerPublication("stack", stack, round))
                    .figure(cpuPerPublication("load generator", generator, round))
                    .figure(Measurement.single("p50", "ms", round.millis(50)))
                    .figure(p99)
                    .figure(Measurement.single("max", "ms", round.millis(100)));
        }
    }

    /** Returns the CPU time of this process, which runs the publishers and the subscribers. */
    private static Duration generatorCpu() {
        return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    }

    private static Measurement cpuPerPublication(String process, Duration cpu, Round round) {
        return Measurement.single(process + ": CPU per publication", "µs", cpu.toNanos() / 1e3 / round.published());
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

    private Load.Plan plan(BenchmarkRunId run, BerlinOptions.Workload workload) {
        List<EntityId> publishers = workload.publishers();
        return new Load.Plan(
                run.value(),
                run.prefix(),
                publishers.stream().map(EntityId::value).toList(),
                true,
                publishers.size(),
                IntStream.range(0, subscribers)
                        .mapToObj(s -> subscriber(s, run, workload))
                        .toList(),
                0,
                PAYLOAD_BYTES,
                seed);
    }

    private Load.Subscriber subscriber(int number, BenchmarkRunId run, BerlinOptions.Workload workload) {
        List<Load.Subscription> subscriptions = new ArrayList<>();
        Set<EntityId> entities = new HashSet<>();
        for (int n = number; n < workload.neighborhoods().size(); n += subscribers) {
            BerlinOptions.Neighborhood neighborhood = workload.neighborhoods().get(n);
            subscriptions.add(new Load.Subscription(run.prefix() + "/#", neighborhood.descriptor()));
            entities.addAll(neighborhood.entities());
        }
        BitSet wanted = new BitSet();
        for (int p = 0; p < workload.publishers().size(); p++) {
            wanted.set(p, entities.contains(workload.publishers().get(p)));
        }
        return new Load.Subscriber(subscriptions, wanted::get);
    }
}
