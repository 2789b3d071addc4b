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
    private int rate = 100;

    @Option(
            names = "--faults",
            paramLabel = "FAULT",
            split = ",",
            description = {
                "edge, router, resolver, kafka (each killed), stall (any of them frozen), outage (no Kafka for 60 s),",
                "postgis (stopped), cut (clients' connections), move (clients, to the other edge),",
                "disk (an edge is killed and loses its data)"
            })
    private EnumSet<Fault> faults = EnumSet.allOf(Fault.class);

    @Option(
            names = "--moves",
            description = "instead of --minutes and --faults: so many moves, and a kill of an edge for each "
                    + Schedule.MOVES_PER_KILL)
    @Range(min = 0, max = 1_000_000)
    private int moves;

    @Override
    protected Map<String, String> parameters() {
        if (moves % Schedule.MOVES_PER_KILL != 0) {
            throw new IllegalArgumentException(
                    "--moves is " + moves + ", expected a multiple of " + Schedule.MOVES_PER_KILL);
        }
        return moves > 0
                ? Map.of("minutes", "as needed", "faults", commaSeparated(List.of(Fault.MOVE, Fault.DISK, Fault.EDGE)))
                : Map.of("faults", commaSeparated(List.copyOf(faults)));
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        List<Step> schedule = moves > 0
                ? Schedule.ofMoves(seed, moves, ChaosStack.EDGES, ChaosLoad.CLIENTS_PER_EDGE)
                : Schedule.of(seed, List.copyOf(faults), ChaosStack.EDGES, ChaosStack.ROUTERS, 60 * minutes);
        ChaosTest.run(schedule, seed, rate, moves == 0 && faults.contains(Fault.POSTGIS), progress, result);
    }
}
