package io.hereabouts.cli;

import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
        name = "completion",
        description = {
            "Prints a script that completes commands in bash and zsh.",
            "Source the script in your ~/.bashrc or ~/.zshrc, and write it again after an upgrade."
        },
        footer = "hereabouts completion > ~/.hereabouts-completion")
final class CompletionCommand implements Runnable {

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        spec.commandLine().getOut().println(AutoComplete.bash("hereabouts", Hereabouts.commandLine()));
    }
}
