package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Types commands with tabs into an interactive bash, in which {@code hereabouts} only prints its arguments. */
class CompletionIT {

    @ParameterizedTest
    @ValueSource(strings = {"hereabouts", "./hereabouts"})
    void shouldCompleteCommandsAndOptions(String command, @TempDir Path directory) throws Exception {
        Files.writeString(
                directory.resolve("completion"),
                CommandResult.of(new String[] {"completion"}).out());
        Files.writeString(directory.resolve("hereabouts"), "#!/bin/sh\necho \"completed: $*.\"\n");
        Files.writeString(directory.resolve("keys"), """
                . ./completion
                %1$s wo\tgen\t--he\t
                %1$s sub --neighborhood-i\t
                """.formatted(command));

        String output = ShellCommand.run(
                "chmod +x hereabouts && PATH=$PWD:$PATH bash --norc -i <keys",
                directory,
                Map.of("HISTFILE", "/dev/null", "INPUTRC", "/dev/null"));

        assertThat(output).contains("completed: world generate --help.", "completed: sub --neighborhood-id.");
    }
}
