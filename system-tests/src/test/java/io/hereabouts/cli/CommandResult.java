package io.hereabouts.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedWriter;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.stream.Stream;
import picocli.CommandLine;

/** What a command printed, and its exit code. */
record CommandResult(int code, String out, String err) {

    /** Runs the command with these arguments, then those. */
    static CommandResult of(String[] args, String... more) {
        return of(
                new StringWriter(),
                new StringWriter(),
                Stream.of(args, more).flatMap(Stream::of).toArray(String[]::new));
    }

    /** The same; what it prints can be read while it runs. */
    static CommandResult of(StringWriter out, StringWriter err, String... args) {
        CommandLine command = Hereabouts.commandLine();
        // as standard output is: what was not flushed at the end is lost
        command.setOut(new PrintWriter(new BufferedWriter(out), true));
        command.setErr(new PrintWriter(err, true));
        int code = command.execute(args);
        return new CommandResult(code, out.toString(), err.toString());
    }

    /** What it printed on standard output, which is one JSON document. */
    JsonNode json() throws JsonProcessingException {
        return new ObjectMapper().readTree(out);
    }
}
