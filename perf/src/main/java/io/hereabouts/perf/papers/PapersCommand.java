package io.hereabouts.perf.papers;

import picocli.CommandLine.Command;

/** {@code perf papers}: groups the benchmarks of this package. */
@Command(
        name = "papers",
        mixinStandardHelpOptions = true,
        description = "Repeats the experiments of the paper that Hereabouts implements.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {SyntheticBenchmark.class, BerlinBenchmark.class, MappingBenchmark.class, GeoBrokerBenchmark.class
        })
public final class PapersCommand {}
