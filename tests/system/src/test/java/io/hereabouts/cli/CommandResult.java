package io.hereabouts.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedWriter;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.stream.Stream;
import picocli.CommandLine;

/** The exit code and the output of a {@code hereabouts} command that ran in this JVM. */
public record CommandResult(int code, String out, String err) {

    /** Runs the command with {@code args} followed by {@code more}. */
    public static CommandResult of(String[] args, String... more) {
        return of(
                new StringWriter(),
                new StringWriter(),
                Stream.of(args, more).flatMap(Stream::of).toArray(String[]::new));
    }

    /** Runs the command with the given writers, so that the caller can read the output while the command runs. */
    static CommandResult of(StringWriter out, StringWriter err, String... args) {
        CommandLine command = Hereabouts.commandLineFor(args);
        // The output is buffered like real standard output, so that text that the command fails to flush is lost.
        command.setOut(new PrintWriter(new BufferedWriter(out), true));
        command.setErr(new PrintWriter(err, true));
        int code = command.execute(args);
        return new CommandResult(code, out.toString(), err.toString());
    }

    /** Parses the standard output as one JSON document. */
    JsonNode json() throws JsonProcessingException {
        return new ObjectMapper().readTree(out);
    }
}
