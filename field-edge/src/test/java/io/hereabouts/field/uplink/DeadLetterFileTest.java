package io.hereabouts.field.uplink;

import static io.hereabouts.field.journal.RelayedRecords.framed;
import static io.hereabouts.field.journal.RelayedRecords.publication;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.field.overlay.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeadLetterFileTest {
    @TempDir
    Path directory;

    @Test
    void shouldBeginANewLineAfterATornDeadLetter() throws IOException {
        DeadLetterFile letters = new DeadLetterFile(directory);
        Files.writeString(letters.file, "{\"rea");

        letters.append(new Entry(0, 1, "t", 0, framed(publication("57"))), "refused");

        assertThat(Files.readAllLines(letters.file)).hasSize(2);
    }
}
