package io.hereabouts.runtime.ops;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Deletes and syncs directories, for which neither the JDK nor the public API of Kafka has a method. Stateless. */
public final class Directories {

    private Directories() {}

    /**
     * Syncs a directory to disk, so that the files that were created, renamed or deleted in it stay so after a power
     * cut. Given a file, it syncs the content of that file.
     */
    public static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(true);
        }
    }

    /** Deletes a file, or a directory with its content, if it exists. Does not follow symbolic links. */
    public static void delete(Path root) throws IOException {
        if (!Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        try (Stream<Path> all = Files.walk(root)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }
}
