package io.hereabouts.connectors.replay;

import io.hereabouts.runtime.ops.TemporaryFiles;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The validated configuration of a replay. Immutable.
 *
 * @param files at least one CSV, NDJSON or GPX file, each optionally gzipped or zipped
 * @param window the range of event times to replay; other rows are skipped
 * @param sorted true if each file is already sorted by event time, so that the files can be merged without sorting
 * @param rejects the file to which invalid lines are written (see {@code docs/guides/replay.md}); null for none
 * @param sortMemory the bytes of memory for sorting, at least 1 MiB; further rows are written to temporary files
 * @param temporary the directory for the temporary files
 * @param names the names of the user properties, with the prefix that the edges and trackers use
 */
public record ReplayConfig(
        List<Path> files,
        RowMapping mapping,
        Pace pace,
        EventWindow window,
        boolean sorted,
        @Nullable Path rejects,
        long sortMemory,
        Path temporary,
        UserPropertyNames names) {

    public static final long DEFAULT_SORT_MEMORY = 64L << 20;

    private static final long MIN_SORT_MEMORY = 1L << 20;

    public ReplayConfig {
        files = List.copyOf(files);
        List<String> problems = new ArrayList<>();
        if (files.isEmpty()) {
            problems.add("expected at least one file");
        }
        for (Path file : files) {
            if (!Files.isReadable(file) || Files.isDirectory(file)) {
                problems.add(file + ": is not a readable file");
            } else {
                check(file, mapping, rejects, problems);
            }
        }
        if (sortMemory < MIN_SORT_MEMORY) {
            problems.add("memory for sorting is " + sortMemory + " bytes, expected at least " + (MIN_SORT_MEMORY >> 20)
                    + " MiB");
        }
        if (!sorted && !Files.isDirectory(temporary)) {
            problems.add(temporary + ": is not a directory, but is needed for the temporary files of the sort");
        }
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(String.join("\n", problems));
        }
    }

    private static void check(Path file, RowMapping mapping, @Nullable Path rejects, List<String> problems) {
        try {
            var _ = mapping.file().columns().of(file);
            if (rejects != null && Files.exists(rejects) && Files.isSameFile(file, rejects)) {
                problems.add(file + ": is also the file for rejects");
            }
        } catch (IllegalArgumentException | IOException e) {
            problems.add(file + ": " + e.getMessage());
        }
    }

    /** Returns the default configuration, which sorts all rows and sends them without waiting. */
    public static ReplayConfig of(List<Path> files, RowMapping mapping) {
        return new ReplayConfig(
                files,
                mapping,
                Pace.MAX,
                EventWindow.ALL,
                false,
                null,
                DEFAULT_SORT_MEMORY,
                TemporaryFiles.DIRECTORY,
                UserPropertyNames.DEFAULT);
    }

    public ReplayConfig withPace(Pace value) {
        return new ReplayConfig(files, mapping, value, window, sorted, rejects, sortMemory, temporary, names);
    }

    public ReplayConfig withWindow(EventWindow value) {
        return new ReplayConfig(files, mapping, pace, value, sorted, rejects, sortMemory, temporary, names);
    }

    public ReplayConfig withSorted(boolean value) {
        return new ReplayConfig(files, mapping, pace, window, value, rejects, sortMemory, temporary, names);
    }

    public ReplayConfig withRejects(@Nullable Path value) {
        return new ReplayConfig(files, mapping, pace, window, sorted, value, sortMemory, temporary, names);
    }

    public ReplayConfig withSortMemory(long bytes) {
        return new ReplayConfig(files, mapping, pace, window, sorted, rejects, bytes, temporary, names);
    }

    public ReplayConfig withNames(UserPropertyNames value) {
        return new ReplayConfig(files, mapping, pace, window, sorted, rejects, sortMemory, temporary, value);
    }

    public ReplayConfig withTemporary(Path directory) {
        return new ReplayConfig(files, mapping, pace, window, sorted, rejects, sortMemory, directory, names);
    }
}
