package io.hereabouts.cli.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryLockTest {

    @TempDir
    Path directory;

    @Test
    void shouldBelongToOneStackAtATime() throws Exception {
        Path data = directory.resolve("a/b");
        try (DataDirectoryLock first = DataDirectoryLock.acquire(data)) {
            assertThat(first).isNotNull();
            assertThatThrownBy(() -> DataDirectoryLock.acquire(data))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(data.toString())
                    .hasMessageContaining("set 'data' to another directory");
        }
        try (DataDirectoryLock second = DataDirectoryLock.acquire(data)) {
            assertThat(second).isNotNull();
        }
    }

    @Test
    void shouldSayWhichSettingNamesADirectoryThatCannotBe() throws Exception {
        Path file = Files.createFile(directory.resolve("file"));
        assertThatThrownBy(() -> DataDirectoryLock.acquire(file))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(file + " cannot be the data directory: ")
                .hasMessageContaining("set 'data' to another directory");
    }
}
