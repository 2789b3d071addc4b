package io.hereabouts.perf.harness;

import io.hereabouts.testkit.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** One finished process, as GNU {@code time} has measured it. Kafka's share of the work is not included. Immutable. */
public record TimedRun(double cpuSeconds, double peakMegabytes, String output) {

    /**
     * Runs a command to its end.
     *
     * @param directory a directory for a temporary file
     * @throws MeasurementException if the command fails
     */
    public static TimedRun of(Path directory, List<String> command, List<String> more)
            throws IOException, MeasurementException {
        Path usage = directory.resolve("usage");
        var finished = Command.run(Stream.of(List.of("time", "--format=%U %S %M", "--output=" + usage), command, more)
                .flatMap(List::stream)
                .toList());
        if (finished.exitCode() != 0) {
            throw new MeasurementException("'time " + String.join(" ", command) + "' has failed: " + finished.output());
        }
        String[] values = Files.readString(usage).strip().split(" ", 3);
        return new TimedRun(
                Double.parseDouble(values[0]) + Double.parseDouble(values[1]),
                Double.parseDouble(values[2]) * 1024 / 1e6,
                finished.output());
    }
}
