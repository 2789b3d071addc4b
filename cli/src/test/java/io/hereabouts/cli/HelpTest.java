package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class HelpTest {

    private static final Pattern SHELL_WORD = Pattern.compile("'([^']*)'|\\S+");

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String... args) {
        return Hereabouts.commandLine()
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(args);
    }

    private static Stream<CommandLine> withSubcommands(CommandLine command) {
        return Stream.concat(
                Stream.of(command), command.getSubcommands().values().stream().flatMap(HelpTest::withSubcommands));
    }

    /** Returns the words of a shell line between {@code hereabouts} and the first redirection. */
    private static String[] arguments(String example) {
        return SHELL_WORD
                .matcher(example)
                .results()
                .map(word -> word.group(1) == null ? word.group() : word.group(1))
                .dropWhile(word -> !word.equals("hereabouts"))
                .skip(1)
                .takeWhile(word -> !word.equals("<") && !word.equals(">"))
                .toArray(String[]::new);
    }

    @Test
    void shouldShowTheSameHelpIfOnlyOneCommandIsLoaded() {
        Hereabouts.commandLine()
                .getSubcommands()
                .forEach((name, command) -> assertThat(
                                Hereabouts.commandLineFor(name).getSubcommands().get(name))
                        .extracting(CommandLine::getUsageMessage)
                        .isEqualTo(command.getUsageMessage()));
        assertThat(Hereabouts.commandLineFor("pub").getSubcommands()).containsOnlyKeys("pub");
        assertThat(Hereabouts.commandLineFor("--version").getSubcommands()).isEmpty();
        assertThat(Hereabouts.commandLineFor("help").getSubcommands()).containsKeys("pub", "world");
    }

    @Test
    void shouldShowExamplesThatParseInTheHelpOfEveryCommand() {
        CommandLine root = Hereabouts.commandLine();
        for (CommandLine command : withSubcommands(root).toList()) {
            String help = command.getUsageMessage(CommandLine.Help.Ansi.OFF);
            List<CommandLine> invoked = help.lines()
                    .dropWhile(line -> !line.equals("Examples:"))
                    .skip(1)
                    .filter(line -> !line.startsWith("  #"))
                    .flatMap(example -> root.parseArgs(arguments(example)).asCommandLineList().stream())
                    .toList();

            assertThat(invoked).as(help).contains(command);
            assertThat(help.lines()).allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(80));
        }
    }

    @Test
    void shouldListEveryCommandInAGroup() {
        assertThat(run("help")).isZero();

        assertThat(out.toString()).containsSubsequence("Get started:", "  demo ", "Run a cluster:", "  router ");
        for (String name : Hereabouts.commandLine().getSubcommands().keySet()) {
            assertThat(out.toString()).containsOnlyOnce("\n  " + name + "  ");
        }
    }

    @Test
    void shouldSayThatPerfNeedsACheckout() {
        assertThat(run("perf", "e2e", "publish", "--qos", "1")).isEqualTo(2);

        assertThat(err.toString()).contains("perf needs a checkout").hasLineCount(1);
    }

    @Test
    void shouldShowTheHelpOfANestedCommand() {
        assertThat(run("help", "world", "import")).isZero();

        assertThat(out.toString()).startsWith("Usage: hereabouts world import").contains("--dry-run");
    }

    @Test
    void shouldListTheCommandsIfNoneIsGiven() {
        assertThat(run()).isEqualTo(2);
        assertThat(run("world")).isEqualTo(2);

        assertThat(err.toString()).contains("Get started:", "Usage: hereabouts world");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "wrold list|Unknown command: 'wrold' (did you mean 'world'?); see 'hereabouts --help'",
                "world improt a.csv|Unknown command: 'improt' (did you mean 'import'?); see 'hereabouts world --help'",
                "help world improt|(did you mean 'import'?)",
                "import a.csv|(did you mean 'world import'?)",
                "publish|(did you mean 'pub'?)",
                "nonsense|Unknown command: 'nonsense'; see",
                "sub -t a --neighbourhood n.json|Unknown option: '--neighbourhood' (did you mean '--neighborhood'?)",
                "sub -t a --filter x|(did you mean '--content-filter'?)",
                "world import a.csv --dryrun|(did you mean '--dry-run'?)",
                "sub -t a --password=secret|Unknown option: '--password'; see",
            })
    void shouldSuggestWhatWasMeant(String command, String message) {
        assertThat(run(command.split(" ", -1))).isEqualTo(2);

        assertThat(err.toString()).contains(message).hasLineCount(1);
    }
}
