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

/** Runs a command line in bash, as a user would type it, with this JVM's Java. Closing it kills all its processes. */
final class ShellCommand implements AutoCloseable {

    /** The timeout of a command, which is long enough for a first build. */
    static final Duration TIMEOUT = Duration.ofMinutes(10);

    private final String line;
    private final Path out = Files.createTempFile("hereabouts-shell", ".out");
    private final Path err = Files.createTempFile("hereabouts-shell", ".err");
    private final Process process;

    /** Starts the command line without waiting for it. */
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

    /** Runs a command line to its end, asserts exit code 0, and returns its {@link #output}. */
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

    long pid() {
        return process.pid();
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

    /** Sends SIGTERM to the command's running processes, and returns the exit code. */
    int terminate() throws InterruptedException {
        processes().forEach(ProcessHandle::destroy);
        return awaitExit();
    }

    String standardOutput() {
        return read(out);
    }

    /** Returns the standard error so far, followed by the standard output. */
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

    /** Reads a file as UTF-8. {@code Files.readString} would throw if the file currently ends within a character. */
    private static String read(Path file) {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
