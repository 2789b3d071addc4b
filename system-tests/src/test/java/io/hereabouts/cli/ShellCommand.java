package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A command line that bash runs, as a user would type it, with this JVM's Java. Closing kills all its processes. */
final class ShellCommand implements AutoCloseable {

    /** Enough for a first build. */
    static final Duration TIMEOUT = Duration.ofMinutes(10);

    private final String line;
    private final Path out = Files.createTempFile("hereabouts-shell", ".out");
    private final Path err = Files.createTempFile("hereabouts-shell", ".err");
    private final Process process;

    /** Starts it and does not wait. */
    ShellCommand(String line, Path directory, Map<String, String> environment) throws IOException {
        this.line = line;
        ProcessBuilder builder = new ProcessBuilder("bash", "-o", "pipefail", "-c", line)
                .directory(directory.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().putAll(environment);
        process = builder.start();
        process.getOutputStream().close();
    }

    /** Runs it to its end, which must be exit code 0; its {@link #output}. */
    static String run(String line, Path directory, Map<String, String> environment)
            throws IOException, InterruptedException {
        try (ShellCommand command = new ShellCommand(line, directory, environment)) {
            assertThat(command.awaitExit()).as("%s", command).isZero();
            return command.output();
        }
    }

    String line() {
        return line;
    }

    boolean isAlive() {
        return process.isAlive();
    }

    int awaitExit() throws InterruptedException {
        assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .as("has ended: %s", this)
                .isTrue();
        return process.exitValue();
    }

    /** Sends SIGTERM to its processes, if they still run; the exit code. */
    int terminate() throws InterruptedException {
        processes().forEach(ProcessHandle::destroy);
        return awaitExit();
    }

    String standardOutput() {
        return read(out);
    }

    /** Its standard error so far, then its standard output. */
    String output() {
        return read(err) + read(out);
    }

    @Override
    public void close() throws IOException {
        processes().forEach(ProcessHandle::destroyForcibly);
        Files.deleteIfExists(out);
        Files.deleteIfExists(err);
    }

    @Override
    public String toString() {
        return "$ " + line + "\n" + output();
    }

    private List<ProcessHandle> processes() {
        return Stream.concat(Stream.of(process.toHandle()), process.descendants())
                .toList();
    }

    /** Not {@code readString}: the file may end within a character. */
    private static String read(Path file) {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
