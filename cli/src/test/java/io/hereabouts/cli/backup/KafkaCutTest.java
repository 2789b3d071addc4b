package io.hereabouts.cli.backup;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.ops.Started;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KafkaCutTest {

    private static final String FIRST = "00000000000000000000";

    @TempDir
    Path kafka;

    /** A writer appends to some partitions in turn, so at each instant their sizes descend, by one byte at most. */
    @Test
    void shouldTakeAllPartitionsAtOneInstant() throws Exception {
        for (int idle = 0; idle < 100; idle++) {
            write("idle-" + idle + "/" + FIRST + ".log", "");
        }
        AtomicBoolean isDone = new AtomicBoolean();
        try (Started open = new Started()) {
            List<OutputStream> segments = new ArrayList<>();
            for (String topic : List.of("a", "b", "y", "z")) {
                segments.add(open.add(Files.newOutputStream(write(topic + "-0/" + FIRST + ".log", ""), APPEND)));
            }
            FutureTask<Boolean> writer = new FutureTask<>(() -> {
                while (!isDone.get()) {
                    for (OutputStream segment : segments) {
                        segment.write(1);
                    }
                    LockSupport.parkNanos(1);
                }
                return true;
            });
            new Thread(writer).start();
            try {
                for (int round = 0; round < 50; round++) {
                    try (KafkaCut cut = KafkaCut.of(kafka)) {
                        List<Long> sizes = cut.entries().stream()
                                .filter(entry -> !entry.name().toString().startsWith("idle"))
                                .map(Archive.Entry::size)
                                .toList();
                        assertThat(sizes).hasSize(4).isSortedAccordingTo(Comparator.reverseOrder());
                        assertThat(sizes.getFirst() - sizes.getLast()).isLessThanOrEqualTo(1);
                    }
                }
            } finally {
                isDone.set(true);
                writer.get();
            }
        }
    }

    @Test
    void shouldKeepWhatKafkaAppendsToCompactsOrDeletesAfterTheCut() throws Exception {
        Path appended = write("a-0/" + FIRST + ".log", "one");
        Path compacted = write("b-0/" + FIRST + ".log", "two");
        Path deleted = write("c-0/" + FIRST + ".log", "three");
        Path checkpoint = write("recovery-point-offset-checkpoint", "early");
        for (String needless : List.of(".index", ".snapshot", ".log.deleted", ".log.cleaned")) {
            write("a-0/" + FIRST + needless, "");
        }
        write("d-0.0123456789abcdef-delete/" + FIRST + ".log", "");
        write(".kafka_cleanshutdown", "");
        write("checksums.gz", "");

        try (KafkaCut cut = KafkaCut.of(kafka)) {
            Files.writeString(appended, " more", APPEND);
            Files.move(write("cleaned", "2"), compacted, StandardCopyOption.REPLACE_EXISTING);
            Files.delete(deleted);
            Files.writeString(checkpoint, "late");

            Map<Path, String> contents = new TreeMap<>();
            for (Archive.Entry entry : cut.entries()) {
                byte[] content = entry.content().readNBytes((int) entry.size());
                contents.put(kafka.resolve(entry.name()), new String(content, StandardCharsets.UTF_8));
            }
            assertThat(contents)
                    .isEqualTo(Map.of(appended, "one", compacted, "two", deleted, "three", checkpoint, "early"));
        }
    }

    private Path write(String name, String content) throws IOException {
        Files.createDirectories(kafka.resolve(name).resolveSibling(".").normalize());
        return Files.writeString(kafka.resolve(name), content);
    }
}
