package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.Http;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A reader who follows a Markdown page from top to bottom, types its commands, and compares their output with the page.
 *
 * <ul>
 *   <li>A block contains commands if its language is {@code sh}. Each command runs in its own shell and must
 *       succeed. {@code mvn verify} is left out. Mark a block as {@code bash} if it must not run.
 *   <li>Servers, subscribers, and commands whose comment contains "terminal" or "Ctrl-C" keep running until the heading
 *       "Clean up" or the end of the page. The next command starts when they are ready. Every subscriber must receive
 *       a message.
 *   <li>A JSON or YAML block is saved if the paragraph before it names a file of that kind.
 *   <li>A block marked {@code text} is the output of the last command. A block marked {@code text subscriber} is the
 *       output of the last subscriber since its previous block.
 *   <li>In an output, {@code …} and the spaces after it match any text within a line. A line of only {@code …} allows
 *       any further lines. The order of lines is not compared, because it is undefined between entities, and between
 *       standard output and standard error. {@link #PROGRESS} lines are ignored.
 * </ul>
 */
final class Walkthrough implements AutoCloseable {

    private static final Pattern BLOCK = Pattern.compile("(?ms)^```([\\w ]*)\\n(.*?)^```$|^#+ Clean up$");
    private static final Pattern DEMO = Pattern.compile("^\\./hereabouts demo(?! --field)");
    private static final Pattern ENDS_WITH_URL = Pattern.compile("console: http://.*:(\\d+)\\S*\\n\\z");
    private static final Pattern SUBSCRIBER = Pattern.compile("^(\\./hereabouts sub|mosquitto_sub) ");
    private static final Pattern KEEPS_RUNNING = Pattern.compile("^\\./hereabouts up\\b|\\s# .*(terminal|Ctrl-C)");
    private static final Pattern READY = Pattern.compile("(?m)^(console: |subscribed as |\\w+ ready\\b)");
    private static final int HTTP_PORT = 9400;
    private static final String WILDCARD = "…";
    private static final Duration OUTPUT_TIMEOUT = Duration.ofMinutes(3);

    /** Lines that appear only during the first build or on a slow machine. */
    private static final Pattern PROGRESS =
            Pattern.compile("^(hereabouts: building| *\\d+ s  |import: \\d|replay: \\d)");

    /** A query of the latest state or the history, which lags behind the publications and is therefore repeated. */
    private static final Pattern STATE_QUERY = Pattern.compile("^\\./hereabouts (state|history) ");

    private final Path checkout;
    private final String page;
    private final Map<String, String> environment;

    /** The commands that keep running, the most recently started first. */
    private final Deque<ShellCommand> running = new ArrayDeque<>();

    /** The number of lines of each running command that the page has already shown. */
    private final Map<ShellCommand, Integer> linesShown = new HashMap<>();

    private int position;
    private boolean hasComparedQuery;
    private String lastLine = "";
    private String lastOutput = "";

    /** @param environment the variables that are added to the environment of each command */
    Walkthrough(Path checkout, String page, Map<String, String> environment) throws IOException {
        this.environment = environment;
        this.checkout = checkout;
        this.page = Files.readString(checkout.resolve(page));
    }

    void skipTo(String heading) {
        position = indexOf(heading);
    }

    /** Follows the page from the current position to the given heading. */
    void followUntil(String heading) throws Exception {
        follow(indexOf(heading));
    }

    private int indexOf(String heading) {
        assertThat(page.substring(position)).contains(heading);
        return page.indexOf(heading, position);
    }

    void followToEnd() throws Exception {
        follow(page.length());
        assertThat(hasComparedQuery || !subscribers().isEmpty())
                .as("the page shows a result by a query or a subscriber")
                .isTrue();
        stopAll();
    }

    @Override
    public void close() throws IOException {
        for (ShellCommand command : running) {
            System.out.println(command);
            command.close();
        }
    }

    private void follow(int end) throws Exception {
        for (Matcher block = BLOCK.matcher(page).region(position, end); block.find(); ) {
            String language = block.group(1);
            String text = block.group(2);
            if (language == null) {
                stopAll();
            } else if (language.equals("sh")) {
                for (String line : commands(text)) {
                    type(line);
                }
            } else if (language.equals("json") || language.equals("yaml")) {
                save(text, language, page.substring(0, block.start()).strip());
            } else if (language.equals("text")) {
                compareLastCommand(text);
            } else if (language.equals("text subscriber")) {
                awaitOutput(subscribers().get(0), text);
            } else {
                System.out.println("not commands: " + text.lines().findFirst().orElse(""));
            }
        }
        position = end;
    }

    private List<ShellCommand> subscribers() {
        return running.stream()
                .filter(command -> finds(SUBSCRIBER, command.line()))
                .toList();
    }

    private void stopAll() throws InterruptedException {
        for (ShellCommand subscriber : subscribers()) {
            await("a message for " + subscriber.line())
                    .atMost(OUTPUT_TIMEOUT)
                    .until(() -> !subscriber.standardOutput().isBlank());
        }
        for (ShellCommand command : running) {
            assertThat(command.terminate()).as("%s", command).isIn(0, ChildProcess.SIGTERM_EXIT_CODE);
        }
    }

    private void compareLastCommand(String shown) {
        if (!running.isEmpty() && running.getFirst().line().equals(lastLine)) {
            awaitOutput(running.getFirst(), shown);
        } else if (finds(STATE_QUERY, lastLine)) {
            await().atMost(OUTPUT_TIMEOUT)
                    .untilAsserted(() -> compare(lines(ShellCommand.run(lastLine, checkout, environment)), shown));
            hasComparedQuery = true;
        } else {
            compare(lines(lastOutput), shown);
        }
    }

    private void awaitOutput(ShellCommand command, String shown) {
        await().pollInSameThread().atMost(OUTPUT_TIMEOUT).untilAsserted(() -> {
            List<String> lines = lines(command.output());
            compare(lines.subList(linesShown.getOrDefault(command, 0), lines.size()), shown);
            linesShown.put(command, lines.size());
        });
    }

    private static List<String> lines(String output) {
        return output.lines().filter(line -> !finds(PROGRESS, line)).toList();
    }

    private static void compare(List<String> printed, String shown) {
        List<String> unmatched = new ArrayList<>(printed);
        for (String line : shown.lines().filter(each -> !each.equals(WILDCARD)).toList()) {
            String pattern = Stream.of(line.split(WILDCARD + " *", -1))
                    .map(Pattern::quote)
                    .collect(Collectors.joining(".*"));
            List<String> matching =
                    unmatched.stream().filter(each -> each.matches(pattern)).toList();
            assertThat(matching)
                    .as("the line%n%s%nin the output%n%s%n", line, String.join("\n", printed))
                    .isNotEmpty();
            unmatched.remove(matching.get(0));
        }
        if (shown.lines().noneMatch(WILDCARD::equals)) {
            assertThat(unmatched).as("lines that are missing from%n%s", shown).isEmpty();
        }
    }

    private void type(String line) throws Exception {
        lastLine = line;
        if (line.startsWith("mvn verify")) {
            System.out.println("left out: " + line);
        } else if (finds(DEMO, line)) {
            ShellCommand demo = start(line);
            awaitReady(demo, () -> finds(ENDS_WITH_URL, demo.standardOutput()));
            Matcher url = ENDS_WITH_URL.matcher(demo.standardOutput());
            assertThat(url.find()).as("%s", demo).isTrue();
            Http console = new Http(Integer.parseInt(url.group(1)));
            awaitReady(
                    demo, () -> console.get("/api/state?prefix=detector").body().contains("detector/"));
            assertThat(demo.standardOutput()).containsPattern(ENDS_WITH_URL);
            demo.terminate();
        } else if (line.startsWith("mosquitto_sub ")) {
            // mosquitto_sub prints nothing when the SUBACK arrives.
            double before = subscriptions();
            awaitReady(start(line), () -> subscriptions() > before);
        } else if (finds(SUBSCRIBER, line) || finds(KEEPS_RUNNING, line)) {
            ShellCommand command = start(line);
            awaitReady(command, () -> finds(READY, command.output()));
        } else {
            lastOutput = ShellCommand.run(line, checkout, environment);
            System.out.println("$ " + line + "\n" + lastOutput);
        }
    }

    private ShellCommand start(String line) throws IOException {
        ShellCommand command = new ShellCommand(line, checkout, environment);
        running.push(command);
        return command;
    }

    /** Waits until the command is ready, or has ended with exit code 0. */
    private static void awaitReady(ShellCommand command, Callable<Boolean> ready) throws InterruptedException {
        await(command.line()).atMost(ShellCommand.TIMEOUT).until(() -> !command.isAlive() || ready.call());
        if (!command.isAlive()) {
            assertThat(command.awaitExit()).as("%s", command).isZero();
        }
    }

    private void save(String text, String language, String before) throws IOException {
        String paragraph = before.substring(before.lastIndexOf("\n\n") + 1);
        Matcher name =
                Pattern.compile("(?s).*`([\\w.-]+\\.\\w*" + language + ")`").matcher(paragraph);
        if (name.lookingAt()) {
            Files.writeString(checkout.resolve(name.group(1)), text);
        }
    }

    /** Splits a block into commands. A command ends at the first line where bash considers it complete. */
    private static List<String> commands(String block) {
        List<String> commands = new ArrayList<>();
        StringBuilder command = new StringBuilder();
        for (String line : block.lines().toList()) {
            command.append(line).append('\n');
            String text = command.toString().strip();
            if (!line.endsWith("\\")
                    && Command.run(List.of("bash", "-n", "-c", text)).equals(new Command.Result(0, ""))) {
                commands.add(text);
                command.setLength(0);
            }
        }
        assertThat(command).as("an incomplete command").isEmpty();
        return commands;
    }

    private static double subscriptions() throws IOException, InterruptedException {
        return new Http(HTTP_PORT)
                .metrics().entrySet().stream()
                        .filter(sample -> sample.getKey().matches("hereabouts_edge_subscriptions(\\{.*)?"))
                        .mapToDouble(Map.Entry::getValue)
                        .sum();
    }

    private static boolean finds(Pattern pattern, String text) {
        return pattern.matcher(text).find();
    }
}
