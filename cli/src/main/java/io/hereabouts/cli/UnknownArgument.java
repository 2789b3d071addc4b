package io.hereabouts.cli;

import io.hereabouts.model.text.Spelling;
import io.hereabouts.runtime.ops.Urls;
import java.util.Collection;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/** Describes an argument that a command does not accept, and suggests the option or command that was meant. */
final class UnknownArgument {

    private UnknownArgument() {}

    /** Returns a message such as {@code Unknown command: 'wrold' (did you mean 'world'?)}. */
    static String describe(CommandSpec command, String argument) {
        if (argument.startsWith("-") && argument.length() > 1) {
            // The value is left out, because it may be a password.
            String name = argument.split("=", 2)[0];
            return "Unknown option: '" + name + "'" + Spelling.didYouMean(option(command, name));
        }
        String shown = "'" + Urls.withoutSecrets(argument) + "'";
        return command.subcommands().isEmpty()
                ? "Unmatched argument: " + shown
                : "Unknown command: " + shown + Spelling.didYouMean(subcommand(command, argument));
    }

    /** Finds a misspelled option, or a shortened one such as {@code --filter} for {@code --content-filter}. */
    private static Optional<String> option(CommandSpec command, String name) {
        String word = name.replaceFirst("^-+", "");
        if (word.length() < 2) {
            return Optional.empty();
        }
        Collection<String> names = command.optionsMap().keySet();
        return Spelling.nearest("--" + word, names, Spelling.maxEdits(word))
                .or(() -> names.stream()
                        .filter(each -> each.startsWith("--" + word) || each.endsWith("-" + word))
                        .findFirst());
    }

    /**
     * Finds a command that lacks its parent ({@code import} for {@code world import}), is misspelled, or is spelled out
     * ({@code publish} for {@code pub}).
     */
    private static Optional<String> subcommand(CommandSpec command, String word) {
        Collection<String> names = command.subcommands().keySet();
        return command.subcommands().values().stream()
                .filter(parent -> parent.getSubcommands().containsKey(word))
                .map(parent -> parent.getCommandName() + " " + word)
                .findFirst()
                .or(() -> Spelling.nearest(word, names))
                .or(() -> names.stream().filter(word::startsWith).findFirst());
    }
}
