package io.hereabouts.testkit.process;

import java.nio.file.Path;
import java.util.List;

/** What files take on the disk. No state. */
public final class Disk {

    private Disk() {}

    /** The blocks of all files in a directory, in MiB rounded up; unlike file sizes, they include preallocation. */
    public static long allocatedMegabytes(Path directory) {
        // du fails if a file vanishes while it counts, but still ends with the sum
        List<String> lines = Command.run(
                        List.of("du", "-sm", directory.toAbsolutePath().toString()))
                .output()
                .lines()
                .toList();
        return Long.parseLong(lines.get(lines.size() - 1).split("\\s", 2)[0]);
    }
}
