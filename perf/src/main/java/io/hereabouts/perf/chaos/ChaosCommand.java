package io.hereabouts.perf.chaos;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code perf chaos}: the options of a {@link ChaosTest}. */
@Command(
        name = "chaos",
        description = {
            "Kills, stops and disconnects parts of a stack under load, and accounts for every message.",
            "Starts Kafka, PostGIS, a resolver, two routers and two edges as processes."
        })
public final class ChaosCommand extends Benchmark {
    @Option(names = "--minutes", description = "duration of the fault schedule")
    @Range(max = 10_000)
    private int minutes = 30;

    @Option(names = "--rate", description = "publications per second")
    @Range(min = 10, max = 100_000)
    private int rate = 500;

    @Option(
            names = "--faults",
            paramLabel = "FAULT",
            split = ",",
            description = {
                "edge, router, resolver, kafka (each killed), stall (any of them frozen), outage (no Kafka for 60 s),",
                "postgis (stopped), cut (clients' connections)"
            })
    private EnumSet<Fault> faults = EnumSet.allOf(Fault.class);

    @Override
    protected Map<String, String> parameters() {
        return Map.of("faults", commaSeparated(List.copyOf(faults)));
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        List<Step> schedule =
                Schedule.of(seed, List.copyOf(faults), ChaosStack.EDGES, ChaosStack.ROUTERS, 60 * minutes);
        ChaosTest.run(schedule, seed, rate, faults.contains(Fault.POSTGIS), progress, result);
    }
}
