package io.hereabouts.perf;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.ResultFormat;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Runs benchmarks by their command lines. */
public final class Benchmarks {
    private Benchmarks() {}

    /**
     * Runs {@code perf <command> <more>}, prints its result, and asserts that it has figures and that its invariants
     * hold. {@code command} is split at spaces. The values of the figures are not checked, because they depend on the
     * machine.
     */
    public static Result run(String command, String... more) throws Exception {
        Result result = run(System.out::println, command, more);
        System.out.println(ResultFormat.text(result));
        assertThat(result.invariants())
                .isNotEmpty()
                .allSatisfy(invariant ->
                        assertThat(invariant.actual()).as(invariant.of()).isEqualTo(invariant.expected()));
        assertThat(result.figures()).isNotEmpty();
        return result;
    }

    /** Runs {@code perf <command> <more>} and passes its progress lines to the listener. */
    public static Result run(Progress progress, String command, String... more) throws Exception {
        PrintWriter lines = new PrintWriter(Writer.nullWriter()) {
            @Override
            public void println(String line) {
                progress.line(line);
            }
        };
        String[] arguments = Stream.concat(Stream.of(command.split(" ", -1)), Stream.of(more))
                .toArray(String[]::new);
        List<CommandLine> path = new CommandLine(new PerfCommand())
                .setErr(lines)
                .parseArgs(arguments)
                .asCommandLineList();
        return path.getLast().<Benchmark>getCommand().run();
    }
}
