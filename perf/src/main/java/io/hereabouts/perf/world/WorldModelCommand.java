package io.hereabouts.perf.world;

import picocli.CommandLine.Command;

/** {@code perf world}: groups the benchmarks of this package. */
@Command(
        name = "world",
        mixinStandardHelpOptions = true,
        description = "Measures resolving neighborhoods and following changes of the world.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {ResolveBenchmark.class, ChangeBenchmark.class})
public final class WorldModelCommand {}
