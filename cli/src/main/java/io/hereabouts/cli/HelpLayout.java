package io.hereabouts.cli;

import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * The layout of all help texts. In a {@code @Command} annotation, the first element of {@code description} is the
 * summary for lists of commands, and each further element is a paragraph. The {@code footer} contains the examples, one
 * shell line in each element.
 */
final class HelpLayout {

    private record Group(String heading, List<String> commands) {
        Group(String heading, String... commands) {
            this(heading, List.of(commands));
        }
    }

    /** The top-level commands, with the most common ones first. */
    private static final List<Group> GROUPS = List.of(
            new Group("Get started", "demo", "up", "help"),
            new Group("Publish and subscribe", "pub", "sub", "state", "history"),
            new Group("Work with your data", "world", "rules", "resolve", "replay", "sink", "source"),
            new Group("Keep your data safe", "backup", "restore"),
            new Group("Find problems", "doctor", "explain", "clients", "retained", "edges", "devices", "repair"),
            new Group("Run a cluster", "topics", "edge", "router", "resolver", "tracker", "console"),
            new Group("Other tools", "password", "overlay", "completion", "perf"));

    private HelpLayout() {}

    /** Applies the layout to one command, but not to its subcommands. */
    static void apply(CommandSpec command, boolean isRoot) {
        UsageMessageSpec usage = command.usageMessage()
                .abbreviateSynopsis(true)
                .synopsisSubcommandLabel("COMMAND")
                .descriptionHeading("%n")
                .parameterListHeading("%nArguments:%n")
                .optionListHeading("%nOptions:%n")
                .commandListHeading(isRoot ? "" : "%nCommands:%n")
                .footerHeading("%nExamples:%n");
        usage.sectionMap().put(UsageMessageSpec.SECTION_KEY_DESCRIPTION, HelpLayout::paragraphs);
        usage.sectionMap().put(UsageMessageSpec.SECTION_KEY_FOOTER, HelpLayout::examples);
        if (isRoot) {
            usage.sectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, HelpLayout::groups);
        }
    }

    private static String paragraphs(Help help) {
        return help.createHeading(
                String.join("%n%n", help.commandSpec().usageMessage().description()) + "%n");
    }

    /** Returns the examples without wrapping them, so that they can be copied into a shell. */
    private static String examples(Help help) {
        return Stream.of(help.commandSpec().usageMessage().footer())
                .map("  %s%n"::formatted)
                .collect(Collectors.joining());
    }

    private static String groups(Help help) {
        StringBuilder text = new StringBuilder();
        for (Group group : GROUPS) {
            text.append("%n%s:%n".formatted(group.heading()));
            for (String name : group.commands()) {
                CommandSpec command =
                        Objects.requireNonNull(help.subcommands().get(name)).commandSpec();
                text.append("  %-12s%s%n".formatted(name, command.usageMessage().description()[0]));
            }
        }
        return text.toString();
    }
}
