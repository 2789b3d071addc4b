package io.hereabouts.cli;

import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Adds the help options and the help layout to the commands. As a picocli model transformer, it also runs when the
 * build generates the shell completion.
 */
final class CommandTree implements IModelTransformer {

    @Override
    public CommandSpec transform(CommandSpec hereabouts) {
        addHelp(hereabouts, true);
        return hereabouts;
    }

    /**
     * Adds the help layout, {@code --help} and {@code --version} to a command and its subcommands. Commands that are
     * MQTT clients declare {@code --help} themselves, because their {@code -h} is the host.
     */
    static void addHelp(CommandSpec spec, boolean isRoot) {
        spec.versionProvider(new Version());
        if (spec.findOption("--help") == null) {
            spec.mixinStandardHelpOptions(true);
        }
        HelpLayout.apply(spec, isRoot);
        spec.subcommands().values().forEach(command -> addHelp(command.getCommandSpec(), false));
    }
}
