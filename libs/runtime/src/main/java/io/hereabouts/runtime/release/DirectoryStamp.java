package io.hereabouts.runtime.release;

import io.hereabouts.runtime.ops.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The {@linkplain Release#STAMP stamp} of a data directory: an empty file such as {@code needs-hereabouts-5.0.0}. The
 * number is in the name, so that no crash can leave half a stamp. Of several stamps, the highest counts. Stateless.
 */
public final class DirectoryStamp {

    private static final String PREFIX = "needs-hereabouts-";

    private DirectoryStamp() {}

    /**
     * Checks that this program may use a directory, which may be missing. Call it before anything is changed there.
     *
     * @throws IllegalStateException if the directory needs a newer release
     */
    public static void check(Path directory) {
        if (!Files.isDirectory(directory)) {
            return;
        }
        Optional<Release> needed;
        try (Stream<Path> files = Files.list(directory)) {
            needed = files.flatMap(
                            file -> Release.after(PREFIX, file.getFileName().toString()).stream())
                    .max(Comparator.naturalOrder());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list the data directory " + directory + ": " + e, e);
        }
        needed.ifPresent(stamp -> stamp.requireFor(directory.toAbsolutePath().toString()));
    }

    /** Stamps an existing directory, and returns when the stamp is on disk. */
    public static void write(Path directory) {
        Path stamp = directory.resolve(PREFIX + Release.STAMP);
        if (Files.exists(stamp)) {
            return;
        }
        try {
            Files.createFile(stamp);
            Directories.sync(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create " + stamp + ": " + e, e);
        }
    }
}
