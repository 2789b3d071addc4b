package io.hereabouts.perf.chaos;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The command {@code perf chaos}, which validates its options and runs a {@link ChaosTest} or a {@link Soak}. */
@Command(
        name = "chaos",
        description = {
            "Injects faults under load, and accounts for every message.",
            "Starts Kafka, PostGIS, and two each of resolvers, routers and edges as processes, and two trackers if a"
                    + " fault is for them. The test kills, pauses and disconnects them while clients publish, and"
                    + " measures how long clients wait."
        },
        footer = {"hereabouts perf chaos --minutes 5", "hereabouts perf chaos --soak"})
public final class ChaosCommand extends Benchmark {
    private static final int CLUSTER_SIZE = 3;
    private static final int SOAK_MINUTES = 60;
    private static final int MIN_SOAK_MINUTES = 2;

    @Option(names = "--minutes", description = "duration of the fault schedule")
    @Range(max = 10_000)
    private int minutes = 30;

    @Option(names = "--rate", description = "publications per second")
    @Range(min = 10, max = 100_000)
    private int rate = 100;

    @Option(names = "--devices", description = "additional devices with a session and a will, which fail over together")
    @Range(min = 0, max = 10_000)
    private int devices;

    @Option(
            names = "--faults",
            paramLabel = "FAULT",
            split = ",",
            showDefaultValue = Visibility.NEVER,
            description = {
                "edge, router, resolver, tracker, kafka (each killed), addresses (all brokers get new ones),",
                "stop-edge, stop-router, stop-resolver, stop-tracker (each gets SIGTERM),",
                "stall (a process is frozen), outage (no Kafka for 330 s),",
                "ahead, back (steps of the clock, which need libfaketime), truncation (Kafka loses its last records),",
                "postgis (stopped), cut (clients' connections), move (clients, to the other edge),",
                "disk (an edge is killed and loses its data), broker (each of three is killed in turn).",
                "Default: all but broker; with --brokers 3, broker."
            })
    private @Nullable EnumSet<Fault> faults;

    @Option(
            names = "--moves",
            description = "instead of --minutes and --faults: so many moves, and a kill of an edge for each "
                    + FaultSchedule.MOVES_PER_KILL)
    @Range(min = 0, max = 1_000_000)
    private int moves;

    @Option(
            names = "--brokers",
            description =
                    "number of Kafka brokers: 1, or 3 with replication factor 3, min.insync.replicas 2, SASL and TLS")
    @Range(max = CLUSTER_SIZE)
    private int brokers = 1;

    @Option(
            names = "--soak",
            description = "instead of faults: churn of clients, subscriptions, rules and the world, by default for "
                    + SOAK_MINUTES + " minutes; exit code 1 unless heap, threads, file handles and disk level off")
    private boolean soak;

    @Spec
    private CommandSpec command;

    @Override
    protected Map<String, String> parameters() {
        if (moves % FaultSchedule.MOVES_PER_KILL != 0) {
            throw new IllegalArgumentException(
                    "--moves is " + moves + ", expected a multiple of " + FaultSchedule.MOVES_PER_KILL);
        }
        if (brokers != 1 && brokers != CLUSTER_SIZE) {
            throw new IllegalArgumentException("--brokers is " + brokers + ", expected 1 or " + CLUSTER_SIZE);
        }
        if (brokers == 1 && faults().contains(Fault.BROKER)) {
            throw new IllegalArgumentException("the fault broker needs --brokers " + CLUSTER_SIZE);
        }
        if (soak && (moves > 0 || faults != null || devices > 0)) {
            throw new IllegalArgumentException(
                    "--soak has no faults, expected none of --faults, --moves and --devices");
        }
        if (soak && minutes() < MIN_SOAK_MINUTES) {
            throw new IllegalArgumentException(
                    "--minutes is " + minutes + ", expected at least " + MIN_SOAK_MINUTES + " with --soak");
        }
        Map<String, String> parameters = new TreeMap<>();
        parameters.put("minutes", moves > 0 ? "as needed" : String.valueOf(minutes()));
        parameters.put("faults", soak ? "none (soak)" : commaSeparated(faults()));
        return parameters;
    }

    private int minutes() {
        return soak && !command.commandLine().getParseResult().hasMatchedOption("--minutes") ? SOAK_MINUTES : minutes;
    }

    private List<Fault> faults() {
        if (moves > 0) {
            return List.of(Fault.MOVE, Fault.DISK, Fault.EDGE);
        }
        if (faults != null) {
            return List.copyOf(faults);
        }
        EnumSet<Fault> ofCluster = EnumSet.of(Fault.BROKER);
        return List.copyOf(brokers > 1 ? ofCluster : EnumSet.complementOf(ofCluster));
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        if (soak) {
            Soak.run(Duration.ofMinutes(minutes()), seed, rate, brokers, progress, result);
            return;
        }
        List<ScheduledFault> schedule = moves > 0
                ? FaultSchedule.ofMoves(seed, moves, ChaosStack.EDGES, ChaosLoad.CLIENTS_PER_EDGE)
                : FaultSchedule.of(seed, faults(), ChaosStack.EDGES, ChaosStack.ROUTERS, 60 * minutes);
        ChaosStack.Layout layout = new ChaosStack.Layout(
                brokers, faults().contains(Fault.POSTGIS), faults().stream().anyMatch(Fault::stepsClock));
        ChaosTest.run(schedule, seed, rate, devices, layout, progress, result);
    }
}
