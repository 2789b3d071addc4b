package io.hereabouts.cli;

import io.hereabouts.cli.backup.BackupCommand;
import io.hereabouts.cli.backup.RestoreCommand;
import io.hereabouts.cli.client.PubCommand;
import io.hereabouts.cli.client.SubCommand;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.connect.SinkCommand;
import io.hereabouts.cli.connect.SourceCommand;
import io.hereabouts.cli.console.HistoryCommand;
import io.hereabouts.cli.console.RulesCommand;
import io.hereabouts.cli.console.StateCommand;
import io.hereabouts.cli.credentials.OverlayCommand;
import io.hereabouts.cli.credentials.PasswordCommand;
import io.hereabouts.cli.doctor.DoctorCommand;
import io.hereabouts.cli.edges.ClientsCommand;
import io.hereabouts.cli.edges.DevicesCommand;
import io.hereabouts.cli.edges.EdgesCommand;
import io.hereabouts.cli.edges.ExplainCommand;
import io.hereabouts.cli.edges.RetainedCommand;
import io.hereabouts.cli.replay.ReplayCommand;
import io.hereabouts.cli.run.ComponentCommand;
import io.hereabouts.cli.run.DemoCommand;
import io.hereabouts.cli.run.RepairCommand;
import io.hereabouts.cli.run.UpCommand;
import io.hereabouts.cli.topics.TopicsCommand;
import io.hereabouts.cli.world.ResolveCommand;
import io.hereabouts.cli.world.WorldCommand;
import io.hereabouts.model.text.Printable;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.SettingSpaces;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * The entry point of the {@code hereabouts} command. The exit code is 0 for success, 1 for a failure, 2 for wrong
 * arguments or input, 3 if memory has run out, and 4 if some rows of the input were refused. An error is printed on
 * standard error as one line, plus a line for each problem in a file.
 */
@Command(
        name = "hereabouts",
        description = "Spatially aware publish/subscribe for MQTT 5 on Kafka.",
        subcommands = {
            DemoCommand.class,
            UpCommand.class,
            HelpCommand.class,
            DoctorCommand.class,
            RepairCommand.class,
            BackupCommand.class,
            RestoreCommand.class,
            ExplainCommand.class,
            ClientsCommand.class,
            RetainedCommand.class,
            EdgesCommand.class,
            ComponentCommand.Router.class,
            ComponentCommand.Resolver.class,
            ComponentCommand.Edge.class,
            ComponentCommand.Tracker.class,
            ComponentCommand.Console.class,
            SubCommand.class,
            PubCommand.class,
            StateCommand.class,
            HistoryCommand.class,
            RulesCommand.class,
            TopicsCommand.class,
            PasswordCommand.class,
            DevicesCommand.class,
            OverlayCommand.class,
            WorldCommand.class,
            ResolveCommand.class,
            ReplayCommand.class,
            SinkCommand.class,
            SourceCommand.class,
            CompletionCommand.class,
            PerfPlaceholder.class,
        },
        footer = {
            "# Try Hereabouts in a generated town.",
            "hereabouts demo",
            "# Show the options and examples of a command.",
            "hereabouts help world import"
        })
public final class Hereabouts {

    /** The exit code for wrong arguments or wrong input. */
    static final int USAGE = 2;

    public static void main(String[] args) {
        run(commandLineFor(args), args);
    }

    /** Executes the command that the arguments select, and exits the JVM with its exit code. */
    public static void run(CommandLine commands, String[] args) {
        OutOfMemoryExit.watchUncaughtExceptions();
        // Exiting needs a thread of its own, because the shutdown hooks wait for the thread that has died.
        var _ = CriticalThreads.firstDeath()
                .thenAcceptAsync(Hereabouts::stop, task -> new Thread(task, "hereabouts-exit").start());
        GarbageCollectionWatchdog.start(GarbageCollectionWatchdog.LIMIT);
        // The output is always UTF-8. Without a locale, as in a cron job, Java would print '?' for non-ASCII
        // characters.
        System.exit(commands.setOut(new PrintWriter(System.out, true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(System.err, true, StandardCharsets.UTF_8))
                .execute(args));
    }

    /** Shuts the running command down as a signal does, but with the exit code of a failure. */
    private static void stop(String reason) {
        System.err.println("hereabouts: stopping: " + compact(reason));
        System.exit(1);
    }

    /**
     * Returns the tree of commands.
     *
     * @param more the picocli classes of further top-level commands, such as {@code perf}. Each replaces the command of
     *     the same name.
     */
    public static CommandLine commandLine(Class<?>... more) {
        CommandLine commands = new CommandLine(new Hereabouts());
        for (Class<?> type : more) {
            CommandLine command = new CommandLine(type);
            commands.getCommandSpec().removeSubcommand(command.getCommandName());
            commands.addSubcommand(command);
        }
        return configured(commands);
    }

    /**
     * Returns a tree with only the top-level command that the arguments name, because reading the annotations of
     * all commands would delay every start. {@code --version} needs none. For {@code help} and unknown names, returns
     * the whole tree.
     */
    static CommandLine commandLineFor(String... args) {
        String name = args.length == 0 ? "" : args[0];
        Command root = Hereabouts.class.getAnnotation(Command.class);
        if (args.length == 1 && (name.equals("--version") || name.equals("-V"))) {
            return configured(new CommandLine(CommandSpec.create().name(root.name())));
        }
        for (Class<?> type : root.subcommands()) {
            if (type != HelpCommand.class
                    && type.getAnnotation(Command.class).name().equals(name)) {
                return configured(new CommandLine(CommandSpec.create().name(root.name())).addSubcommand(type));
            }
        }
        return commandLine();
    }

    private static CommandLine configured(CommandLine commands) {
        addHelp(commands.getCommandSpec(), true);
        return commands.setCaseInsensitiveEnumValuesAllowed(true)
                .setDefaultValueProvider(Hereabouts::defaultValue)
                .setParameterExceptionHandler(Hereabouts::wrongUse)
                .setExecutionExceptionHandler(Hereabouts::failed);
    }

    /** Returns the default of an option, which may come from an env file, without the spaces that are not meant. */
    private static @Nullable String defaultValue(ArgSpec option) {
        String value = option.defaultValue();
        if (value == null) {
            return null;
        }
        return option.paramLabel().equals("PASSWORD")
                ? SettingSpaces.withoutLineEnd(value)
                : SettingSpaces.stripped(value);
    }

    /**
     * Adds the help layout, {@code --help} and {@code --version} to a command and its subcommands. Commands that are
     * MQTT clients declare {@code --help} themselves, because their {@code -h} is the host.
     */
    private static void addHelp(CommandSpec spec, boolean isRoot) {
        spec.versionProvider(new Version());
        if (spec.findOption("--help") == null) {
            spec.mixinStandardHelpOptions(true);
        }
        HelpLayout.apply(spec, isRoot);
        spec.subcommands().values().forEach(command -> addHelp(command.getCommandSpec(), false));
    }

    private static int wrongUse(ParameterException e, String[] args) {
        CommandLine command = e.getCommandLine();
        PrintWriter err = command.getErr();
        String message = e.getMessage();
        if (e instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()) {
            // picocli's message quotes all unmatched arguments, and the value of a misspelled option may be a password.
            message = UnknownArgument.describe(
                    command.getCommandSpec(), unmatched.getUnmatched().get(0));
        } else if (message != null && message.startsWith("Missing required subcommand")) {
            command.usage(err);
            return USAGE;
        }
        err.println("hereabouts: " + compact(message) + "; see '"
                + command.getCommandSpec().qualifiedName() + " --help'");
        return USAGE;
    }

    private static int failed(Exception e, CommandLine command, CommandLine.ParseResult result) {
        if (e instanceof InputException || e instanceof InvalidSettingsException) {
            command.getErr().println("hereabouts: " + compact(e.getMessage()));
            return USAGE;
        }
        if (e instanceof FailedException) {
            command.getErr().println("hereabouts: " + compact(e.getMessage()));
            return 1;
        }
        command.getErr().println("hereabouts: " + compact(e.getMessage() == null ? String.valueOf(e) : e.getMessage()));
        if (System.getenv("HEREABOUTS_DEBUG") != null) {
            e.printStackTrace(command.getErr());
        }
        return 1;
    }

    /** Joins the lines of a message, except for the items of a list: {@code line 3: …} or {@code - …}. */
    private static String compact(@Nullable String message) {
        return Stream.of(String.valueOf(message).split("\\R(?=  (line \\d+:|-) )", -1))
                .map(part -> part.strip().replaceAll(":\\s*\\R\\s*", ": ").replaceAll("\\s*\\R\\s*", "; "))
                .map(Printable::of)
                .collect(Collectors.joining(System.lineSeparator() + "  "));
    }
}
