package io.hereabouts.cli;

import io.hereabouts.cli.common.InputException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/**
 * Stands for the command {@code perf} in the help, and explains why a release lacks it. In a checkout, the script
 * {@code hereabouts} starts the module {@code perf}, which replaces this command.
 */
@Command(
        name = "perf",
        description = {"Runs benchmarks and the chaos test.", "This command needs a checkout of the source code."},
        footer = {"# In a checkout, with its script ./hereabouts:", "hereabouts perf route scale"})
final class PerfPlaceholder implements Callable<Integer> {

    @Unmatched
    @SuppressWarnings("UnusedVariable")
    private List<String> arguments = new ArrayList<>();

    @Override
    public Integer call() throws InputException {
        throw new InputException("perf needs a checkout of the source code; see docs/guides/benchmarking.md");
    }
}
