package io.hereabouts.system;

import io.hereabouts.testkit.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A directory for Kafka's data that is soon full, until it is enlarged. */
interface SmallDisk extends AutoCloseable {

    /** Where Kafka's data go. */
    Path directory();

    /** The command that starts a broker on it; see {@link io.hereabouts.testkit.process.Jvm#wrapper}. */
    List<String> wrapper();

    /** Gives it enough space from the next start on. */
    void enlarge();

    @Override
    void close();

    /** In any directory, by a limit on the size of each file: needs no rights, and what is beyond is refused as EFBIG. */
    final class LimitedFiles implements SmallDisk {

        /** Kafka makes its index files of 10 MiB. */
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

    /** A file system of its own in memory, for which one has to be root: what is beyond is refused as ENOSPC. */
    final class SmallFileSystem implements SmallDisk {

        private final Path directory;

        private SmallFileSystem(Path directory) {
            this.directory = directory;
        }

        /** @throws IOException if this process may not mount it */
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

        /** Lazily: a broker that was killed may not have let go of it yet. */
        @Override
        public void close() {
            Command.run(List.of("umount", "-l", directory.toString())).requireSuccess();
        }
    }
}
