package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code perf e2e lists}, which measures publish rules that split a list of fixes. */
@Command(
        name = "lists",
        description = {
            "Measures the fixes per second that an edge stores from lists.",
            "The baseline is one fix in each message, with a rule that reads the same values. Both use QoS 1."
        },
        footer = "hereabouts perf e2e lists --items 100")
final class ListsBenchmark extends Benchmark {

    private static final int FIXES_IN_FLIGHT = 4_000;
    private static final int VEHICLES = 1_000;

    private static final String RULES =
            """
            publish:
              - {topic: one, entity: 'van/{/id}', location: {lon: /lon, lat: /lat}, time: /t}
              - topic: list
                each: payload
                to: 'vans/{item.id}'
                entity: 'van/{item.id}'
                location: {lon: item.lon, lat: item.lat}
                time: item.t
            """;

    @Option(names = "--items", description = "fixes in a list")
    @Range(max = FIXES_IN_FLIGHT)
    private int items = 100;

    @Option(names = "--seconds", description = "duration of a round")
    @Range(max = 3_600)
    private int seconds = 8;

    @Option(names = "--rounds", description = "rounds of each candidate, after two rounds of warm-up")
    @Range(max = 100)
    private int rounds = 3;

    private final LongAdder refused = new LongAdder();

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (Started started = new Started()) {
            Path rules = started.add(TempDirectory.create()).path().resolve("rules.yaml");
            Files.writeString(rules, RULES);
            StackFixture fixture =
                    started.add(StackFixture.open(StackOptions.of(Map.of("rules.file", rules.toString())), progress));
            MqttTestClient gateway = started.add(fixture.edge().connect("gateway", message -> {}));
            List<Double> inLists = new ArrayList<>();
            List<Double> single = new ArrayList<>();
            for (int round = -1; round <= rounds; round++) {
                progress.line(round < 1 ? "warm-up" : Progress.round(round, rounds));
                inLists.add(fixesPerSecond(gateway, "list", items));
                single.add(fixesPerSecond(gateway, "one", 1));
            }
            result.invariant("refused messages", 0, refused.sum());
            Figures figures = new Figures(result, progress);
            figures.ratio(
                    "fixes in lists ÷ one in each message",
                    figures.add("fixes in lists of " + items, "/s", inLists.subList(2, inLists.size())),
                    figures.add("one fix in each message", "/s", single.subList(2, single.size())));
        } catch (IOException e) {
            throw new MeasurementException("cannot write the rules", e);
        }
    }

    private double fixesPerSecond(MqttTestClient gateway, String topic, int perMessage) throws InterruptedException {
        Semaphore window = new Semaphore(FIXES_IN_FLIGHT);
        long begin = System.nanoTime();
        int fixes = 0;
        for (; System.nanoTime() - begin < TimeUnit.SECONDS.toNanos(seconds); fixes += perMessage) {
            String payload = IntStream.range(fixes, fixes + perMessage)
                    .mapToObj(fix -> "{\"id\":" + fix % VEHICLES + ",\"lon\":13.4,\"lat\":52.5,\"speed\":" + fix % 97
                            + ",\"t\":" + System.currentTimeMillis() + "}")
                    .collect(Collectors.joining(","));
            window.acquire(perMessage);
            var unused = gateway.publishAsync(topic, 1, topic.equals("list") ? "[" + payload + "]" : payload)
                    .whenComplete((answer, failure) -> {
                        refused.add(failure != null || answer.refused() ? 1 : 0);
                        window.release(perMessage);
                    });
        }
        window.acquire(FIXES_IN_FLIGHT);
        return fixes * 1e9 / (System.nanoTime() - begin);
    }
}
