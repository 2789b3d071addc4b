package io.hereabouts.runtime.ops;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates directories and files that only their owner can access, because local data contains messages, positions and
 * secrets. On a file system without POSIX permissions, they get the default permissions. Stateless.
 */
public final class PrivateFiles {
    private static final Logger LOG = LoggerFactory.getLogger(PrivateFiles.class);

    private PrivateFiles() {}

    /**
     * Creates a private directory if it is missing, and returns it. An existing directory keeps its permissions,
     * because a setting may name a directory with other content, such as {@code /tmp}.
     */
    public static Path createDirectory(Path directory) throws IOException {
        return Files.isDirectory(directory) ? directory : restrict(Files.createDirectories(directory));
    }

    /** Makes an existing file or directory private, and returns it. A failure is only logged. */
    public static Path restrict(Path path) {
        try {
            if (path.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                Files.setPosixFilePermissions(
                        path, PosixFilePermissions.fromString(Files.isDirectory(path) ? "rwx------" : "rw-------"));
            }
        } catch (IOException e) {
            LOG.warn("Cannot restrict {} to its owner, so other users may be able to read it: {}", path, e.toString());
        }
        return path;
    }
}
