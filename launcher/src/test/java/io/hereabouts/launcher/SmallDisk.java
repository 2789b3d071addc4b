package io.hereabouts.launcher;

import io.hereabouts.testkit.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A folder for a Kafka whose disk is soon full, until room is made. */
interface SmallDisk extends AutoCloseable {

    /** Where Kafka's data go. */
    Path folder();

    /** What a broker on it is started by; see {@link RestartableKafka}. */
    List<String> wrapper();

    /** There is room enough from the next start on. */
    void makeRoom();

    @Override
    void close();

    /** In any folder, by a limit on the size of each file: needs no rights, and what is beyond is refused as EFBIG. */
    final class LimitedFiles implements SmallDisk {

        /** Kafka makes its index files of 10 MiB. */
        private static final int KIB = 11 << 10;

        private final Path folder;
        private boolean limited = true;

        LimitedFiles(Path folder) {
            this.folder = folder;
        }

        @Override
        public Path folder() {
            return folder;
        }

        @Override
        public List<String> wrapper() {
            return limited ? List.of("bash", "-c", "ulimit -f " + KIB + " && exec \"$@\"", "bash") : List.of();
        }

        @Override
        public void makeRoom() {
            limited = false;
        }

        @Override
        public void close() {}
    }

    /** A file system of its own in memory, for which one has to be root: what is beyond is refused as ENOSPC. */
    final class SmallFileSystem implements SmallDisk {

        private final Path folder;

        private SmallFileSystem(Path folder) {
            this.folder = folder;
        }

        /** @throws IOException if this process may not mount it */
        static SmallFileSystem mount(Path folder) throws IOException {
            Files.createDirectories(folder);
            Command.Result result =
                    Command.run(List.of("mount", "-t", "tmpfs", "-o", "size=48m", "tmpfs", folder.toString()));
            if (result.exitCode() != 0) {
                throw new IOException(result.output());
            }
            return new SmallFileSystem(folder);
        }

        @Override
        public Path folder() {
            return folder.resolve("kafka");
        }

        @Override
        public List<String> wrapper() {
            return List.of();
        }

        @Override
        public void makeRoom() {
            Command.run(List.of("mount", "-o", "remount,size=512m", folder.toString()))
                    .requireSuccess();
        }

        /** Lazily: a broker that was killed may not have let go of it yet. */
        @Override
        public void close() {
            Command.run(List.of("umount", "-l", folder.toString())).requireSuccess();
        }
    }
}
