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
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows README.md from top to bottom in a copy of the sources, so the first command builds them. It uses the default
 * ports, which must be free.
 *
 * <ul>
 *   <li>A block has commands if its language is {@code sh}, or it has none and begins with one of {@link #PROGRAM}.
 *   <li>A JSON or YAML block is saved if the paragraph before it names a file of that kind.
 *   <li>Each command has a shell of its own and must succeed. {@code ./verify} and Compose are left out.
 *   <li>Servers, subscribers, and commands whose comment has "terminal" or "Ctrl-C" keep running. The next command
 *       starts when they are ready. Every subscriber must receive something.
 * </ul>
 */
@Tag("slow")
class ReadmeIT {

    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(\\w*)\\n(.*?)^```$");
    private static final Pattern PROGRAM = Pattern.compile("^(\\./|(docker|mosquitto_.ub|kcat|curl|echo|printf|cat) )");
    private static final Pattern LEFT_OUT = Pattern.compile("^(\\./verify|docker compose)");
    private static final Pattern DEMO = Pattern.compile("^\\./hereabouts demo(?! --field)");
    private static final Pattern ENDS_WITH_URL = Pattern.compile("console: http://.*:(\\d+)\\S*\\n\\z");
    private static final Pattern SUBSCRIBER = Pattern.compile("^(\\./hereabouts sub|mosquitto_sub|kcat [^|#]*-C) ");
    private static final Pattern KEEPS_RUNNING = Pattern.compile("^\\./hereabouts up\\b|\\s# .*(terminal|Ctrl-C)");
    private static final Pattern READY = Pattern.compile("(?m)^(console: |subscribed as |\\w+ ready\\b)");
    private static final int HTTP_PORT = 9400;

    /** The last one started is first. */
    private final Deque<ShellCommand> running = new ArrayDeque<>();

    @TempDir
    Path checkout;

    @AfterEach
    void kill() throws IOException {
        for (ShellCommand command : running) {
            System.out.println(command);
            command.close();
        }
    }

    @Test
    void shouldRunAsItStands() throws Exception {
        ShellCommand.run(
                "tar -c --exclude target --exclude .git --exclude ./data . | tar -x -C \"$COPY\"",
                Path.of(".."),
                Map.of("COPY", checkout.toString()));
        String readme = Files.readString(checkout.resolve("README.md"));

        for (Matcher block = BLOCK.matcher(readme); block.find(); ) {
            String language = block.group(1);
            String text = block.group(2);
            if (language.equals("sh") || (language.isEmpty() && finds(PROGRAM, text))) {
                for (String line : commands(text)) {
                    type(line);
                }
            } else if (language.equals("json") || language.equals("yaml")) {
                save(text, language, readme.substring(0, block.start()).strip());
            } else {
                System.out.println("not commands: " + text.lines().findFirst().orElse(""));
            }
        }

        assertThat(running).anyMatch(command -> finds(SUBSCRIBER, command.line()));
        for (ShellCommand command : running) {
            if (finds(SUBSCRIBER, command.line())) {
                await("a message for " + command.line())
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> !command.standardOutput().isBlank());
            }
        }
        for (ShellCommand command : running) {
            assertThat(command.terminate()).as("%s", command).isIn(0, ChildProcess.SIGTERM_EXIT_CODE);
        }
    }

    private void type(String line) throws Exception {
        if (finds(LEFT_OUT, line)) {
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
            assertThat(demo.output()).contains("all invariants hold");
        } else if (line.startsWith("mosquitto_sub ")) {
            // it prints nothing on SUBACK
            double before = subscriptions();
            awaitReady(start(line), () -> subscriptions() > before);
        } else if (line.startsWith("kcat ") && finds(SUBSCRIBER, line)) {
            // it reads from the beginning, whenever it starts
            start(line);
        } else if (finds(SUBSCRIBER, line) || finds(KEEPS_RUNNING, line)) {
            ShellCommand command = start(line);
            awaitReady(command, () -> finds(READY, command.output()));
        } else {
            System.out.println("$ " + line + "\n" + ShellCommand.run(line, checkout, Map.of()));
        }
    }

    private ShellCommand start(String line) throws IOException {
        ShellCommand command = new ShellCommand(line, checkout, Map.of());
        running.push(command);
        return command;
    }

    /** Also content with a command that succeeds and ends. */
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

    /** A command has as many lines as bash needs to find it complete. */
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
