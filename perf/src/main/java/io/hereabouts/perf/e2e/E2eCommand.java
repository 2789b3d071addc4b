package io.hereabouts.perf.e2e;

import picocli.CommandLine.Command;

/** The command {@code perf e2e}, which groups the benchmarks that measure from MQTT client to MQTT client. */
@Command(
        name = "e2e",
        mixinStandardHelpOptions = true,
        description = "Measures the whole path from MQTT client to MQTT client.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            PublishBenchmark.class,
            SuiteBenchmark.class,
            RatesBenchmark.class,
            EdgesBenchmark.class,
            GeofencesBenchmark.class,
            BerlinMqttBenchmark.class,
            FleetBenchmark.class,
            SessionsBenchmark.class,
            RestartBenchmark.class,
            SyncBenchmark.class,
            RetainedBenchmark.class
        },
        footer = "hereabouts perf e2e publish")
public final class E2eCommand {}
