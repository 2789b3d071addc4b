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
            SubscribeBenchmark.class,
            GeofencesBenchmark.class,
            RetainedBenchmark.class,
            AreasBenchmark.class,
            TrackerBenchmark.class,
            RecordingBenchmark.class,
            ListsBenchmark.class,
            FeedBenchmark.class,
            PostBenchmark.class,
            FleetBenchmark.class,
            SessionsBenchmark.class,
            StartBenchmark.class,
            RestartBenchmark.class,
            OverloadBenchmark.class,
            BerlinMqttBenchmark.class
        },
        footer = "hereabouts perf e2e publish")
public final class E2eCommand {}
