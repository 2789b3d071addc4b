package io.hereabouts.perf;

import io.hereabouts.cli.Hereabouts;
import io.hereabouts.perf.chaos.ChaosCommand;
import io.hereabouts.perf.e2e.E2eCommand;
import io.hereabouts.perf.geofences.GeofenceIndexBenchmark;
import io.hereabouts.perf.history.HistoryBenchmark;
import io.hereabouts.perf.importing.EditBenchmark;
import io.hereabouts.perf.importing.ImportBenchmark;
import io.hereabouts.perf.papers.PapersCommand;
import io.hereabouts.perf.route.RouteCommand;
import picocli.CommandLine.Command;

/** The command {@code perf}, which groups all benchmarks and the chaos test. */
@Command(
        name = "perf",
        mixinStandardHelpOptions = true,
        description = {
            "Runs benchmarks and the chaos test.",
            "Each benchmark measures Hereabouts and a baseline in the same run. See docs/guides/benchmarking.md.",
            "The exit code is 1 if an invariant is violated, for example if a message is lost or duplicated."
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            E2eCommand.class,
            RouteCommand.class,
            GeofenceIndexBenchmark.class,
            ImportBenchmark.class,
            EditBenchmark.class,
            HistoryBenchmark.class,
            PapersCommand.class,
            ChaosCommand.class
        },
        footer = {"hereabouts perf e2e publish", "hereabouts perf chaos --minutes 5"})
public final class PerfCommand {

    /** Runs the {@code hereabouts} command with this class in place of its placeholder for {@code perf}. */
    public static void main(String[] args) {
        Hereabouts.run(Hereabouts.commandLine(PerfCommand.class), args);
    }
}
