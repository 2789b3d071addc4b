package io.hereabouts.perf.papers;

import io.hereabouts.perf.mobility.MobilityBenchmark;
import picocli.CommandLine.Command;

/** {@code perf papers}: groups the benchmarks of this package. */
@Command(
        name = "papers",
        mixinStandardHelpOptions = true,
        description = "Repeats the experiments of spaPS, GeoBroker and MFT-PubSub; see ARCHITECTURE.md.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            SyntheticBenchmark.class,
            BerlinBenchmark.class,
            MappingBenchmark.class,
            GeoBrokerBenchmark.class,
            MobilityBenchmark.class
        })
public final class PapersCommand {}
