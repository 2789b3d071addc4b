package io.hereabouts.perf.route;

import picocli.CommandLine.Command;

/** The command {@code perf route}, which groups the benchmarks of the router. */
@Command(
        name = "route",
        mixinStandardHelpOptions = true,
        description = "Measures the router without MQTT.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = ScaleBenchmark.class,
        footer = "hereabouts perf route scale")
public final class RouteCommand {}
