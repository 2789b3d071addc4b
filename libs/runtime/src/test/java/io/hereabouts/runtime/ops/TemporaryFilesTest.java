package io.hereabouts.runtime.ops;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TemporaryFilesTest {

    @Test
    void shouldDeleteOnlyWhatEndedProcessesHaveLeft(@TempDir Path directory) throws IOException {
        ProcessHandle self = ProcessHandle.current();
        Path own = TemporaryFiles.createFile(directory, "upload");
        Path ofRunningProcess = Files.createFile(
                directory.resolve(name(self.parent().orElseThrow().pid())));
        Path unrelated = Files.createFile(directory.resolve("hereabouts-upload-notes.txt"));
        Files.createDirectories(directory.resolve(name(Integer.MAX_VALUE)).resolve("kafka"));
        // An earlier process with the same id has left this file.
        Files.createFile(directory.resolve(name(self.pid())));

        Path created = TemporaryFiles.createFile(directory, "replay");

        try (var left = Files.list(directory)) {
            assertThat(left).containsExactlyInAnyOrder(own, ofRunningProcess, unrelated, created);
        }
    }

    private static String name(long pid) {
        return "hereabouts-demo-" + pid + "-abc-1";
    }
}
