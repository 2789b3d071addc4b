package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReadingSortTest {

    @TempDir
    private Path directory;

    @Test
    void shouldSortInMemoryAndOverFilesAlikeAndLeaveNoFileBehind() throws IOException {
        SplittableRandom random = new SplittableRandom(5);
        List<ReplayedReading> readings = new ArrayList<>();
        for (int line = 2; line < 20_000; line++) {
            String id = "é" + random.nextInt(50);
            readings.add(new ReplayedReading(
                    random.nextLong(-1_000, 1_000),
                    random.nextInt(3),
                    line,
                    EntityId.of(id),
                    TopicName.parse("s/" + id),
                    "0123456789abcdef0123456789abcdef",
                    "{\"n\":" + line + "}",
                    line % 2 == 0 ? null : new Location(random.nextDouble(180), random.nextDouble(90)),
                    line % 3,
                    line % 4 == 1 ? OptionalLong.of(-line) : OptionalLong.empty(),
                    line % 5 == 0 ? "AROUND (" + line + ")" : null,
                    line % 7 == 0 ? OptionalLong.of(line) : OptionalLong.empty()));
        }
        List<ReplayedReading> expected =
                readings.stream().sorted(ReplayedReading.BY_TIME).toList();

        assertThat(sorted(readings, 1L << 30, 0)).isEqualTo(expected);
        assertThat(sorted(readings, 1L << 20, 5)).isEqualTo(expected);
        assertThat(sorted(List.of(), 1L << 20, 0)).isEmpty();
        try (var left = Files.list(directory)) {
            assertThat(left).isEmpty();
        }
    }

    private List<ReplayedReading> sorted(List<ReplayedReading> readings, long memory, int files) throws IOException {
        try (ReadingSort sort = new ReadingSort(memory, directory)) {
            for (ReplayedReading reading : readings) {
                sort.add(reading);
            }
            List<ReplayedReading> all = new ArrayList<>();
            try (Readings sorted = sort.sorted()) {
                for (ReplayedReading r = sorted.next(); r != null; r = sorted.next()) {
                    all.add(r);
                }
            }
            assertThat(sort.runFiles()).isBetween(files, files + 2);
            return all;
        }
    }
}
