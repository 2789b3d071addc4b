package io.hereabouts.cli.launcher;

import java.io.File;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Finds out whether a disk is too full for a start. Kafka and RocksDB report a full disk as some other error,
 * or halt the process. Stateless.
 */
final class DiskSpace {

    /** The free space that a start needs. RocksDB alone unpacks 15 MiB into the temporary directory. */
    private static final long MIN_BYTES = 16 << 20;

    private DiskSpace() {}

    /** Returns the problem and its remedy if the disk of this data directory is full. */
    static Optional<String> ofData(Path directory) {
        return of(directory, "set 'data' to another directory");
    }

    /** Returns the problem and its remedy if the disk of the temporary directory is full. */
    static Optional<String> ofTemporaryFiles() {
        return of(Path.of(System.getProperty("java.io.tmpdir")), "set java.io.tmpdir to another directory");
    }

    private static Optional<String> of(Path directory, String alternative) {
        File existing = directory.toAbsolutePath().toFile();
        while (!existing.exists() && existing.getParentFile() != null) {
            existing = existing.getParentFile();
        }
        long free = existing.getUsableSpace();
        // Some network file systems report no size at all.
        return existing.getTotalSpace() == 0 || free >= MIN_BYTES
                ? Optional.empty()
                : Optional.of("the disk of " + directory.toAbsolutePath() + " is full (" + (free >> 10)
                        + " KiB free, expected at least " + (MIN_BYTES >> 20) + " MiB); free some space, or "
                        + alternative);
    }
}
