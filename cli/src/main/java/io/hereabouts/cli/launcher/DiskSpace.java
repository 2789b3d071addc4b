package io.hereabouts.cli.launcher;

import java.io.File;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Finds out whether a disk is too full for a start. Kafka and RocksDB report a full disk as some other error,
 * or halt the process. Stateless.
 */
final class DiskSpace {

    private static final long MIN_BYTES = 16 << 20;

    private DiskSpace() {}

    /** Returns the problem and its remedy if the disk of this data directory is full. */
    static Optional<String> ofData(Path directory) {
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
                        + "set 'data' to another directory");
    }
}
