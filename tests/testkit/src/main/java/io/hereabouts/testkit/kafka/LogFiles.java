package io.hereabouts.testkit.kafka;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The sizes that the log segments of a Kafka broker had at one moment. Cutting the segments back to these sizes
 * imitates a power cut, after which the disk lacks the last writes. Immutable.
 */
public final class LogFiles {

    private final Path directory;
    private final Map<Path, Long> sizes = new TreeMap<>();

    private LogFiles(Path directory) throws IOException {
        this.directory = directory;
        for (Path segment : segments(".*")) {
            sizes.put(segment, segment.toFile().length());
        }
    }

    /** Measures the segments in the log directory of a broker, which may be running. */
    public static LogFiles measure(Path directory) throws IOException {
        return new LogFiles(directory);
    }

    /**
     * Removes everything that was written to some partitions since they were measured. The broker must not be running.
     * Kafka's metadata is never cut, because Kafka flushes it before it acknowledges a change.
     *
     * @param partitions a regular expression for the names of the partitions, such as {@code .*publications-\d+}
     * @return the number of removed bytes
     */
    public long cutBack(String partitions) throws IOException {
        long removed = 0;
        for (Path segment : segments(partitions)) {
            try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
                long before = file.size();
                removed +=
                        before - file.truncate(sizes.getOrDefault(segment, 0L)).size();
            }
        }
        // Without these files, Kafka does not assume that any part of its logs has reached the disk.
        Files.deleteIfExists(directory.resolve(".kafka_cleanshutdown"));
        Files.deleteIfExists(directory.resolve("recovery-point-offset-checkpoint"));
        return removed;
    }

    private List<Path> segments(String partitions) throws IOException {
        try (Stream<Path> all = Files.list(directory)) {
            return all.map(Path::toFile)
                    .filter(partition -> partition.getName().matches(partitions))
                    .filter(partition -> !partition.getName().startsWith("__cluster_metadata"))
                    .flatMap(partition -> Stream.ofNullable(partition.listFiles()))
                    .flatMap(Stream::of)
                    .filter(file -> file.getName().endsWith(".log"))
                    .map(File::toPath)
                    .toList();
        }
    }
}
