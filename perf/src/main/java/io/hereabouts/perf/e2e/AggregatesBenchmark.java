package io.hereabouts.perf.e2e;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code perf e2e aggregates}. Each candidate has a stack of its own, and they take turns. */
@Command(
        name = "aggregates",
        description = {
            "Measures the messages per second with aggregates.",
            "Each sensor publishes once in a round, which ends when the tracker has no backlog. The candidates have"
                    + " places of 10 and of 10,000 sensors, and the baseline has no aggregate."
        },
        footer = "hereabouts perf e2e aggregates --sensors 100000")
final class AggregatesBenchmark extends Benchmark {

    private static final int IN_FLIGHT = 1_000;
    private static final int WARM_UP_ROUNDS = 3;
    private static final int TIMEOUT_MINUTES = 3;

    private static final String RULES =
            """
            aggregates:
              levels:
                for: {stages: [{categories: [place]}]}
                members: {stages: [{references: ['{id}'], categories: [sensor]}]}
                fields: {total: {sum: payload.level}}
            """;

    @Option(names = "--sensors", description = "entities that publish")
    @Range(max = 500_000)
    private int sensors = 30_000;

    @Option(names = "--rounds", description = "rounds of each candidate")
    @Range(max = 100)
    private int rounds = 3;

    private final LongAdder refused = new LongAdder();

    private record Stack(
            String name,
            MqttTestClient gateway,
            Wiring wiring,
            ConsumerGroups groups,
            boolean aggregates,
            List<Double> rates) {}

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (Started started = new Started()) {
            List<Stack> stacks = List.of(start(started, 0), start(started, 10), start(started, 10_000));
            for (int round = 1 - WARM_UP_ROUNDS; round <= rounds; round++) {
                progress.line(round < 1 ? "warm-up" : Progress.round(round, rounds));
                for (Stack stack : stacks) {
                    double rate = messagesPerSecond(stack, round);
                    progress.line(String.format(Locale.ROOT, "  %s: %.0f/s", stack.name, rate));
                    stack.rates.addAll(round < 1 ? List.of() : List.of(rate));
                }
            }
            result.invariant("refused messages", 0, refused.sum());
            Figures figures = new Figures(result, progress);
            Measurement without = figures.add("without aggregates", "/s", stacks.get(0).rates);
            Measurement small = figures.add("places of 10", "/s", stacks.get(1).rates);
            Measurement large = figures.add("places of 10,000", "/s", stacks.get(2).rates);
            figures.ratio("places of 10 ÷ without aggregates", small, without);
            figures.ratio("cost of a message, places of 10,000 ÷ of 10", small, large);
        } catch (IOException | InvalidSettingsException | ExecutionException e) {
            throw new MeasurementException("cannot measure the stack", e);
        }
    }

    /** Starts a stack whose places have this many members, or a stack without places and aggregates for 0. */
    private Stack start(Started started, int members)
            throws IOException, InvalidSettingsException, MeasurementException, InterruptedException {
        Path rules =
                Files.writeString(started.add(TempDirectory.create()).path().resolve("rules.yaml"), "{}");
        StackFixture fixture =
                started.add(StackFixture.open(StackOptions.of(Map.of("rules.file", rules.toString())), progress));
        Semaphore results = new Semaphore(0);
        MqttTestClient gateway = started.add(fixture.edge().connect("gateway", message -> results.release()));
        if (members > 0) {
            List<PhysicalEntity> world = new ArrayList<>();
            for (int sensor = 0; sensor < sensors; sensor++) {
                int place = sensor / members;
                String point =
                        "POINT (" + (10 + place % 100 * 0.01) + " " + (50 + Math.floorDiv(place, 100) * 0.01) + ")";
                if (sensor % members == 0) {
                    world.add(entity("place", place, point));
                }
                world.add(entity("sensor", sensor, point));
            }
            String proof =
                    "{\"stages\": [{\"references\": [\"sensor/" + (sensors - 1) + "\"], \"categories\": [\"place\"]}]}";
            started.add(TemporaryEntities.add(fixture, "sensor", world, proof));
            MqttClients.subscribe(gateway, TrackerTopics.AGGREGATES + "levels/place/0", 1);
            Files.writeString(rules, RULES);
            if (!results.tryAcquire(TIMEOUT_MINUTES, TimeUnit.MINUTES)) {
                throw new MeasurementException("the aggregate has no result");
            }
        }
        Wiring wiring = fixture.wiring();
        var groups = new ConsumerGroups(started.add(Admin.create(wiring.kafka().base("perf"))));
        return new Stack(
                members > 0 ? "places of " + members : "without aggregates",
                gateway,
                wiring,
                groups,
                members > 0,
                new ArrayList<>());
    }

    private static PhysicalEntity entity(String category, int number, String wkt) {
        return new PhysicalEntity(
                EntityId.of(category + "/" + number),
                GeometryCodec.readWkt(wkt),
                new TreeSet<>(List.of(Category.of(category))));
    }

    private double messagesPerSecond(Stack stack, int round)
            throws InterruptedException, ExecutionException, MeasurementException {
        Semaphore window = new Semaphore(IN_FLIGHT);
        long begin = System.nanoTime();
        for (int sensor = 0; sensor < sensors; sensor++) {
            window.acquire();
            var unused = stack.gateway
                    .publishAsync("levels", 1, "{\"level\":" + (round + sensor % 97) + "}", "sensor/" + sensor)
                    .whenComplete((answer, failure) -> {
                        refused.add(failure != null || answer.refused() ? 1 : 0);
                        window.release();
                    });
        }
        window.acquire(IN_FLIGHT);
        var topics = stack.wiring.topics();
        // The marker of the last transaction counts as a lag of one in each partition.
        while (stack.groups.lag(topics.trackerGroup(), topics.publications()) > 0
                || (stack.aggregates
                        && stack.groups.lag(topics.aggregatorGroup(), topics.contributions()) > topics.partitions())) {
            if (System.nanoTime() - begin > TimeUnit.MINUTES.toNanos(TIMEOUT_MINUTES)) {
                throw new MeasurementException("the tracker does not catch up");
            }
            TimeUnit.MILLISECONDS.sleep(20);
        }
        return sensors * 1e9 / (System.nanoTime() - begin);
    }
}
