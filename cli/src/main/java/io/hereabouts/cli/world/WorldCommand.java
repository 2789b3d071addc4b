package io.hereabouts.cli.world;

import picocli.CommandLine.Command;

@Command(
        name = "world",
        description = {
            "Imports, lists, exports and deletes physical entities.",
            "The world model contains the physical entities, such as sensors, roads and districts, from"
                    + " which neighborhoods are selected. See docs/guides/world-model.md."
        },
        subcommands = {
            WorldImportCommand.class,
            WorldGenerateCommand.class,
            WorldDeleteCommand.class,
            WorldListCommand.class,
            WorldStatsCommand.class,
            WorldValidateCommand.class,
            WorldExportCommand.class,
        },
        footer = {"hereabouts world import berlin.osm.pbf", "hereabouts world list"})
public final class WorldCommand {}
