package io.hereabouts.system;

import io.hereabouts.testkit.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/** A directory for the data of Kafka or the history that fills up quickly, until it is enlarged. */
interface SmallDisk extends AutoCloseable {

    /** Mounts a {@link SmallFileSystem}, or skips the calling test if this process may not do that. */
    static SmallDisk mountOrSkip(Path directory) {
        try {
            return SmallFileSystem.mount(directory);
        } catch (IOException e) {
            return Assumptions.abort("cannot mount a small file system: " + e.getMessage());
        }
    }

    /** Returns the directory for the data. */
    Path directory();

    /**
     * Returns the command prefix for starting a broker on this disk; see
     * {@link io.hereabouts.testkit.process.Jvm#wrapper}.
     */
    List<String> wrapper();

    /** Provides enough space from the broker's next start on. */
    void enlarge();

    @Override
    void close();

    /**
     * Simulates a small disk by limiting the size of each file, which needs no privileges. A write beyond the limit
     * fails with EFBIG.
     */
    final class LimitedFiles implements SmallDisk {

        /** The file size limit in KiB. It must exceed the 10 MiB of Kafka's index files. */
        private static final int KIB = 11 << 10;

        private final Path directory;
        private boolean limited = true;

        LimitedFiles(Path directory) {
            this.directory = directory;
        }

        @Override
        public Path directory() {
            return directory;
        }

        @Override
        public List<String> wrapper() {
            return limited ? List.of("bash", "-c", "ulimit -f " + KIB + " && exec \"$@\"", "bash") : List.of();
        }

        @Override
        public void enlarge() {
            limited = false;
        }

        @Override
        public void close() {}
    }

    /** A small file system in memory, which only root can mount. A write to the full file system fails with ENOSPC. */
    final class SmallFileSystem implements SmallDisk {

        private final Path directory;

        private SmallFileSystem(Path directory) {
            this.directory = directory;
        }

        /**
         * Mounts a file system of 48 MiB on the directory.
         *
         * @throws IOException if this process is not allowed to mount it
         */
        static SmallFileSystem mount(Path directory) throws IOException {
            Files.createDirectories(directory);
            Command.Result result =
                    Command.run(List.of("mount", "-t", "tmpfs", "-o", "size=48m", "tmpfs", directory.toString()));
            if (result.exitCode() != 0) {
                throw new IOException(result.output());
            }
            return new SmallFileSystem(directory);
        }

        @Override
        public Path directory() {
            return directory.resolve("kafka");
        }

        @Override
        public List<String> wrapper() {
            return List.of();
        }

        @Override
        public void enlarge() {
            Command.run(List.of("mount", "-o", "remount,size=512m", directory.toString()))
                    .requireSuccess();
        }

        /** Unmounts the file system lazily, because a killed broker may not have released it yet. */
        @Override
        public void close() {
            Command.run(List.of("umount", "-l", directory.toString())).requireSuccess();
        }
    }
}
