package io.hereabouts.testkit.process;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * A disk for child processes that syncs slowly, and that can lose power. A preloaded library delays each {@code fsync},
 * {@code fdatasync} and {@code msync}, and notes the size that each file had at its last sync. Syncs of different
 * threads overlap, as on a network disk.
 *
 * <p>A power cut only shortens files. It does not undo the overwriting of bytes, nor the creation, renaming or deletion
 * of a file. Needs Linux and the C compiler {@code cc}. Not thread-safe.
 */
public final class SimulatedDisk {

    private static final String SOURCE = "simulated-disk.c";

    private final Path library;
    private final Path log;
    private final Duration syncTime;

    /**
     * Compiles the library.
     *
     * @param directory an existing directory for the library and its notes, outside of the data that loses power
     * @param syncTime the time that is added to each sync; zero or more, with a resolution of a microsecond
     * @throws IllegalStateException if the compiler fails
     */
    public SimulatedDisk(Path directory, Duration syncTime) throws IOException {
        Path own = Files.createTempDirectory(directory, "disk").toAbsolutePath();
        this.library = own.resolve("simulated-disk.so");
        this.log = Files.createFile(own.resolve("syncs"));
        this.syncTime = syncTime;
        Path source = own.resolve(SOURCE);
        try (InputStream in = requireNonNull(SimulatedDisk.class.getResourceAsStream(SOURCE))) {
            Files.copy(in, source);
        }
        Command.run(List.of("cc", "-O2", "-shared", "-fPIC", "-o", library.toString(), source.toString()))
                .requireSuccess();
    }

    /** Returns the variables for {@link Jvm#environment} that make a process use this disk. */
    public Map<String, String> environment() {
        return Map.of(
                "LD_PRELOAD", library.toString(),
                "SIMULATED_DISK_LOG", log.toString(),
                "SIMULATED_DISK_MICROS", String.valueOf(TimeUnit.MICROSECONDS.convert(syncTime)));
    }

    /**
     * Kills a process, and cuts each file below its data directory back to the size at its last sync. One file in four
     * keeps a random part of the rest, because a kernel also writes without being asked.
     *
     * @param data a directory that only processes with this {@link #environment} have written to; it may be missing
     */
    public void cutPower(ChildProcess process, Path data, RandomGenerator random) throws IOException {
        process.kill();
        Map<String, Long> synced = new HashMap<>();
        for (String line : Files.readAllLines(log)) {
            String[] inodeAndSize = line.split(" ", 2);
            long size = Long.parseLong(inodeAndSize[1]);
            if (size < 0) {
                synced.remove(inodeAndSize[0]);
            } else {
                synced.merge(inodeAndSize[0], size, Math::max);
            }
        }
        StringBuilder survivors = new StringBuilder();
        for (Path file : filesBelow(data)) {
            String inode = Files.getAttribute(file, "unix:ino").toString();
            long size = Files.size(file);
            long kept = Math.min(size, synced.getOrDefault(inode, 0L));
            if (random.nextInt(4) == 0) {
                kept = random.nextLong(kept, size + 1);
            }
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.truncate(kept);
            }
            survivors.append(inode).append(' ').append(kept).append('\n');
        }
        Files.writeString(log, survivors);
    }

    private static List<Path> filesBelow(Path data) throws IOException {
        if (Files.notExists(data)) {
            return List.of();
        }
        try (Stream<Path> all = Files.walk(data)) {
            return all.filter(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
                    .sorted()
                    .toList();
        }
    }
}
