package io.hereabouts.cli;

import picocli.CommandLine;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Adds {@code perf} if it is on the class path. The {@code hereabouts} script leaves it out for every other command, so
 * that no server has JMH or a plotting library.
 */
final class OptionalPerfCommand implements IModelTransformer {

    @Override
    public CommandSpec transform(CommandSpec hereabouts) {
        try {
            return hereabouts.addSubcommand("perf", new CommandLine(Class.forName("io.hereabouts.perf.PerfCommand")));
        } catch (ClassNotFoundException e) {
            return hereabouts;
        }
    }
}
