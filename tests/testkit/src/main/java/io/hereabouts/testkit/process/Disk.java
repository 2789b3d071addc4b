package io.hereabouts.testkit.process;

import java.nio.file.Path;
import java.util.List;

/** Measures the disk usage of files. Stateless. */
public final class Disk {

    private Disk() {}

    /**
     * Returns the disk space allocated to all files in a directory, in MiB rounded up. Unlike file sizes, this includes
     * preallocated blocks.
     */
    public static long allocatedMegabytes(Path directory) {
        // The exit code is ignored: du fails if a file is deleted while it counts, but still prints the sum last.
        List<String> lines = Command.run(
                        List.of("du", "-sm", directory.toAbsolutePath().toString()))
                .output()
                .lines()
                .toList();
        return Long.parseLong(lines.getLast().split("\\s", 2)[0]);
    }
}
