package io.hereabouts.testkit.process;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs an external command, and waits for it to exit. The working directory is {@code /}, so paths in the arguments
 * must be absolute. Stateless.
 */
public final class Command {

    private Command() {}

    /** The exit code of a command, and its standard output and error combined. */
    public record Result(int exitCode, String output) {

        /**
         * Returns the output if the exit code is 0. Otherwise throws an {@link IllegalStateException} that contains the
         * output.
         */
        public String requireSuccess() {
            if (exitCode != 0) {
                throw new IllegalStateException("Command exited with code " + exitCode + ": " + output);
            }
            return output;
        }
    }

    public static Result run(List<String> command) {
        return run(command, Map.of());
    }

    /**
     * Runs a command with additional environment variables. If the command cannot be started, the result has exit code
     * 127, as in a shell.
     */
    public static Result run(List<String> command, Map<String, String> environment) {
        Path output = null;
        try {
            // The output goes to a file, because a daemon that the command starts would keep a pipe open forever.
            output = Files.createTempFile("hereabouts-command", ".out");
            ProcessBuilder builder = new ProcessBuilder(command)
                    .directory(new File("/"))
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile());
            builder.environment().putAll(environment);
            int exitCode;
            try {
                exitCode = builder.start().waitFor();
            } catch (IOException e) {
                return new Result(127, String.valueOf(e.getMessage()));
            }
            return new Result(
                    exitCode, Files.readString(output, StandardCharsets.UTF_8).strip());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while running " + command.get(0), e);
        } finally {
            if (output != null) {
                output.toFile().delete();
            }
        }
    }
}
