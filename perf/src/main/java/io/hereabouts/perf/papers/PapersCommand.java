package io.hereabouts.perf.papers;

import io.hereabouts.perf.mobility.MobilityBenchmark;
import picocli.CommandLine.Command;

/** {@code perf papers}: groups the benchmarks of this package. */
@Command(
        name = "papers",
        mixinStandardHelpOptions = true,
        description = "Repeats the experiments of the papers that Hereabouts implements.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            SyntheticBenchmark.class,
            BerlinBenchmark.class,
            MappingBenchmark.class,
            GeoBrokerBenchmark.class,
            MobilityBenchmark.class
        })
public final class PapersCommand {}
