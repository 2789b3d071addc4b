package io.hereabouts.perf;

import io.hereabouts.cli.Hereabouts;
import io.hereabouts.perf.chaos.ChaosCommand;
import io.hereabouts.perf.e2e.E2eCommand;
import io.hereabouts.perf.geofences.GeofencesBenchmark;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.papers.PapersCommand;
import io.hereabouts.perf.route.RouteCommand;
import io.hereabouts.perf.state.StateBenchmark;
import io.hereabouts.perf.world.WorldModelCommand;
import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The command {@code perf}, which groups all benchmarks, the chaos test and the comparison of results. */
@Command(
        name = "perf",
        mixinStandardHelpOptions = true,
        description = {
            "Runs benchmarks and the chaos test.",
            "Each benchmark measures Hereabouts and a baseline in the same run. See" + " docs/guides/benchmarking.md.",
            "The exit code is 1 if an invariant is violated, for example if a message is lost or duplicated."
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            RouteCommand.class,
            E2eCommand.class,
            WorldModelCommand.class,
            GeofencesBenchmark.class,
            StateBenchmark.class,
            ChaosCommand.class,
            PapersCommand.class,
            SmokeCommand.class,
            CompareCommand.class
        },
        footer = {"hereabouts perf smoke", "hereabouts perf e2e publish"})
public final class PerfCommand {

    /** Runs the {@code hereabouts} command with {@code perf} as a further subcommand. */
    public static void main(String[] args) {
        Hereabouts.run(Hereabouts.commandLine(PerfCommand.class), args);
    }

    /**
     * Parses the arguments of {@code perf} and returns the benchmark that they select, without running it.
     *
     * @param progress receives the benchmark's progress messages
     * @param command arguments separated by spaces, such as {@code route throughput --rounds 3}
     * @param more further arguments, which may contain spaces
     */
    static Benchmark parse(PrintWriter progress, String command, List<String> more) {
        String[] arguments =
                Stream.concat(Stream.of(command.split(" ", -1)), more.stream()).toArray(String[]::new);
        List<CommandLine> path = new CommandLine(new PerfCommand())
                .setErr(progress)
                .parseArgs(arguments)
                .asCommandLineList();
        return path.get(path.size() - 1).getCommand();
    }
}
