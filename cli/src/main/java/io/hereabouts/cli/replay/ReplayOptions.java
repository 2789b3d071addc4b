package io.hereabouts.cli.replay;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.connectors.replay.EventWindow;
import io.hereabouts.connectors.replay.Pace;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.replay.Speed;
import io.hereabouts.runtime.settings.DurationConverter;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code replay} for the speed, the time window, sorting and invalid lines. */
final class ReplayOptions {

    @Option(
            names = "--speed",
            paramLabel = "FACTOR",
            defaultValue = "max",
            description = "1 replays in real time, 60 replays a minute in each second, and max does not wait; default:"
                    + " ${DEFAULT-VALUE}")
    private String speed = "max";

    @Option(
            names = "--max-gap",
            paramLabel = "DURATION",
            description = "shorten longer pauses in event time to this duration, such as 1h")
    private @Nullable String maxGap;

    @Option(
            names = "--from",
            paramLabel = "TIME",
            description = "skip rows before this event time, such as 2024-03-31T05:00+02:00; a date or a time without"
                    + " offset is in the time zone of the mapping")
    private @Nullable String from;

    @Option(names = "--to", paramLabel = "TIME", description = "skip rows at or after this event time")
    private @Nullable String to;

    @Option(
            names = "--sorted",
            description = "skip sorting, because each file is already sorted by time; a row that is out of order is"
                    + " reported and published at once")
    private boolean sorted;

    @Option(
            names = "--sort-memory",
            paramLabel = "MIB",
            defaultValue = "64",
            description =
                    "memory for sorting; data that does not fit is sorted in temporary files; default: ${DEFAULT-VALUE}")
    private long sortMemory;

    @Option(
            names = "--rejects",
            paramLabel = "FILE",
            description = "write invalid lines to this CSV file, with the columns file, line, reason, detail and text;"
                    + " overwrites the file")
    private @Nullable Path rejects;

    boolean keepsRejects() {
        return rejects != null;
    }

    ReplayConfig config(List<Path> files, RowMapping mapping) throws InputException {
        Pace pace = Pace.MAX;
        try {
            pace = pace.withSpeed(Speed.parse(speed));
        } catch (IllegalArgumentException e) {
            throw new InputException("--speed: " + e.getMessage());
        }
        try {
            pace = maxGap == null ? pace : pace.withMaxGap(DurationConverter.parse(maxGap));
        } catch (IllegalArgumentException e) {
            throw new InputException("--max-gap: " + e.getMessage());
        }
        try {
            return ReplayConfig.of(files, mapping)
                    .withPace(pace)
                    .withWindow(window(mapping))
                    .withSorted(sorted)
                    .withRejects(rejects)
                    .withSortMemory(sortMemory << 20);
        } catch (IllegalArgumentException e) {
            throw new InputException(String.valueOf(e.getMessage()));
        }
    }

    private EventWindow window(RowMapping mapping) throws InputException {
        EventWindow window = EventWindow.ALL;
        try {
            window = from == null ? window : window.from(from, mapping);
        } catch (IllegalArgumentException e) {
            throw new InputException("--from: " + e.getMessage());
        }
        try {
            return to == null ? window : window.to(to, mapping);
        } catch (IllegalArgumentException e) {
            throw new InputException("--to: " + e.getMessage());
        }
    }
}
