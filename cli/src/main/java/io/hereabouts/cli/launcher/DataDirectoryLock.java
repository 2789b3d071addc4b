package io.hereabouts.cli.launcher;

import io.hereabouts.runtime.ops.PrivateFiles;
import io.hereabouts.runtime.release.DirectoryStamp;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/** Locks a data directory, because two processes in it would corrupt each other's Kafka log or state store. */
public final class DataDirectoryLock implements AutoCloseable {

    /** The subdirectory in which a backup is unpacked. It exists until the restore is complete. */
    public static final String RESTORING = ".restoring";

    private final FileChannel channel;

    private DataDirectoryLock(FileChannel channel) {
        this.channel = channel;
    }

    /**
     * Creates the directory if necessary, and locks it.
     *
     * @throws IOException if another process has locked the directory, it cannot be created or written, or its disk is
     *     full; the message names the setting to change
     * @throws IllegalStateException if the directory needs a newer release
     */
    public static DataDirectoryLock acquire(Path directory) throws IOException {
        DirectoryStamp.check(directory);
        Optional<String> full = DiskSpace.ofData(directory);
        if (full.isPresent()) {
            throw new IOException(full.get());
        }
        FileChannel channel = open(directory);
        if (!isLocked(channel)) {
            return new DataDirectoryLock(channel);
        }
        channel.close();
        throw new IOException(directory.toAbsolutePath()
                + " is in use by another Hereabouts process: stop that process, or set 'data' to another directory");
    }

    /** Refuses a directory that has only a part of a backup. */
    public static void requireRestored(Path directory) throws IOException {
        if (Files.exists(directory.resolve(RESTORING))) {
            throw new IOException("the restore of " + directory.toAbsolutePath()
                    + " is not complete; run 'hereabouts restore' again");
        }
    }

    private static FileChannel open(Path directory) throws IOException {
        try {
            PrivateFiles.createDirectory(directory);
            return FileChannel.open(directory.resolve(".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        } catch (FileSystemException e) {
            // The message of a FileSystemException is often only a path, so the exception's type is included.
            throw new IOException(
                    directory.toAbsolutePath() + " cannot be the data directory: " + e
                            + "; set 'data' to another directory",
                    e);
        }
    }

    private static boolean isLocked(FileChannel channel) throws IOException {
        try {
            // The lock is held until the channel is closed or the process ends, even by a crash.
            FileLock lock = channel.tryLock();
            return lock == null;
        } catch (OverlappingFileLockException e) {
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
