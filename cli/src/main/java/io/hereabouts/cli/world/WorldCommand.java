package io.hereabouts.cli.world;

import picocli.CommandLine.Command;

/** {@code world}: the physical entities. */
@Command(
        name = "world",
        description = "Fills, changes, checks, lists and exports the world of physical entities.",
        subcommands = {
            WorldImportCommand.class,
            WorldGenerateCommand.class,
            WorldDeleteCommand.class,
            WorldListCommand.class,
            WorldStatsCommand.class,
            WorldValidateCommand.class,
            WorldExportCommand.class,
        })
public final class WorldCommand {}
