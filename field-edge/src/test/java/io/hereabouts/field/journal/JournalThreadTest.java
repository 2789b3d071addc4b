package io.hereabouts.field.journal;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalThreadTest {
    @Test
    void shouldAcknowledgeOnlyAfterOneSyncOfAllWrites(@TempDir Path directory) {
        List<Long> marks = new ArrayList<>();
        Runnable readMark = () -> marks.add(SyncMark.read(directory.resolve("journal")));
        try (TestJournal edge = new TestJournal(directory)) {
            edge.commit(() -> {
                readMark.run();
                for (String payload : List.of("first", "second")) {
                    edge.publish(payload);
                    edge.thread.afterSync(readMark);
                }
            });
        }
        readMark.run();

        assertThat(marks.subList(1, 4)).containsOnly(marks.get(3));
        assertThat(marks.get(0)).isLessThan(marks.get(3));
    }
}
